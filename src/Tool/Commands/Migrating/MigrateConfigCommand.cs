using System.CommandLine;
using Coordination.Hosting.Options;
using Coordination.Hosting.Options.Images;
using Coordination.Inspection;
using Coordination.Tool.Commands.Backups;
using Coordination.Tool.Output;

namespace Coordination.Tool.Commands.Migrating;

/// <summary><c>migrate config</c>: prints what <c>--replace-zookeeper</c> makes of the variables of a ZooKeeper image.</summary>
internal static class MigrateConfigCommand
{
    public static Command Create()
    {
        var command = new Command("config", "Print the zoo.cfg for this container's variables of a ZooKeeper image.");
        BackupCommands.SetAction(command, static scope => Task.FromResult(Run(scope)));
        return command;
    }

    /// <exception cref="ToolException">The process has no settings of ZooKeeper, or they cannot be used.</exception>
    public static ContainerConfiguration ReadContainer()
    {
        var container = new Container(Environment.GetEnvironmentVariables());
        try
        {
            var named = container["COORDINATION_ZOO_CFG"] is { } path ? ZooCfgOptions.ReadFile(OptionValues.Clean(path)) : null;
            return new ContainerConfiguration(container, named);
        }
        catch (OptionException failure)
        {
            throw new ToolException(ExitCode.Failure, failure.Message);
        }
    }

    private static int Run(CommandScope scope)
    {
        var file = ReadContainer().File;
        // A line without a value can be the rest of a password with a space.
        var lines = file.Settings.Where(static setting => setting.Value.Trim('=').Length > 0)
            .Select(static setting => new ZooCfgLineJson(setting.Key, IsSecret(setting.Key) ? null : setting.Value));
        if (scope.IsJson)
        {
            JsonOutput.WriteList(lines);
            return ExitCode.Success;
        }
        using var output = StandardOutput.OpenText();
        output.WriteLine(Printable.Line($"# From {file.Path}{(file.MyId is { } id ? $", for server {id}" : "")}"));
        foreach (var (name, value) in lines)
            output.WriteLine(Printable.Line(value is null ? $"# {name} is a secret" : $"{name}={value.Replace(@"\", @"\\")}"));
        if (file.SaslUsers is not null)
            output.WriteLine("# The SASL users are those of ZOO_SERVER_USERS");
        return ExitCode.Success;
    }

    private static bool IsSecret(string name) =>
        name.EndsWith("password", StringComparison.OrdinalIgnoreCase)
        || name.EndsWith("superDigest", StringComparison.OrdinalIgnoreCase);
}
