using System.Text.Json;
using Coordination.Client;
using Coordination.Inspection.Servers;
using Coordination.Inspection.Trees;
using Coordination.Migration.Checking;
using Coordination.Tool.Connecting;
using Coordination.Tool.Output;

namespace Coordination.Tool.Commands.Migrating;

/// <summary>Asks a running ZooKeeper server for what <c>migrate check</c> examines.</summary>
internal sealed class RunningServer(CommandScope scope, ServerAddress server)
{
    private const string PropertyPrefix = "zookeeper.";

    /// <summary>Reads the settings; null if the server does not report them.</summary>
    /// <param name="adminPort">The port of the admin server, which reports more than the client port; null to ask the
    /// latter.</param>
    /// <exception cref="ToolException">The server cannot be reached.</exception>
    public async Task<Dictionary<string, string>?> ReadSettingsAsync(int? adminPort)
    {
        var queries = ConnectionOptions.Queries(scope.Arguments);
        var settings = new Dictionary<string, string>();
        var conf = await queries.AskAsync(server, "conf", scope.CancellationToken);
        if (!conf.IsReached)
            throw new ToolException(ExitCode.NoConnection, conf.Problem);
        foreach (string line in (conf.Text ?? "").Split('\n'))
        {
            if (line.Split('=', 2) is [var name, var value])
                settings[name.Trim()] = value.Trim();
        }
        if (adminPort is { } port)
        {
            var properties = await queries.AskAdminAsync(server, port, "system_properties", scope.CancellationToken);
            AddProperties(settings, properties.Text ?? throw new ToolException(ExitCode.NoConnection, properties.Problem));
            return settings;
        }
        Messages.Hint(conf.Text is null
            ? $"The settings are unknown: {conf.Problem}. Check zoo.cfg, too."
            : "The server reports only some of its settings. Check zoo.cfg, too, or use --admin-port.");
        return conf.Text is null ? null : settings;
    }

    /// <returns>Null if the server does not report it.</returns>
    public async Task<string?> ReadVersionAsync()
    {
        var answer = await ConnectionOptions.Queries(scope.Arguments).AskAsync(server, "srvr", scope.CancellationToken);
        return new ServerStatus(answer, new ServerAnswer(server, null)).Version;
    }

    /// <summary>Checks the ACLs of all znodes that the client may read.</summary>
    public async Task<IEnumerable<Finding>> CheckAclsAsync()
    {
        var options = ConnectionOptions.Read(scope.Arguments, server.ToString()) with { AllowReadOnly = true };
        await using var client = await CoordinationClient.ConnectAsync(options, scope.CancellationToken);
        var acls = new AclCheck();
        using var progress = new Progress("znodes checked");
        await foreach (var znode in new TreeReader(client) { WithAcl = true }.ReadAsync("/", scope.CancellationToken))
        {
            acls.Add(znode.Path, [.. znode.Acl]);
            progress.Add();
        }
        return acls.Find();
    }

    private void AddProperties(Dictionary<string, string> settings, string text)
    {
        try
        {
            using var document = JsonDocument.Parse(text);
            foreach (var property in document.RootElement.EnumerateObject())
            {
                if (property.Name.StartsWith(PropertyPrefix, StringComparison.Ordinal))
                    settings[property.Name[PropertyPrefix.Length..]] = property.Value.ToString();
            }
        }
        catch (Exception exception) when (exception is JsonException or InvalidOperationException)
        {
            throw new ToolException(ExitCode.Failure, $"the port of {server} that --admin-port names belongs to another program");
        }
    }
}
