using System.CommandLine;
using Coordination.Client;
using Coordination.Hosting.Modes;
using Coordination.Hosting.Options;
using Coordination.Migration.Following;
using Coordination.Silo;
using Coordination.Tool.Connecting;

namespace Coordination.Tool.Commands.Migrating;

/// <summary><c>migrate follow</c>: runs a silo that follows a ZooKeeper ensemble, with the silo's own options.</summary>
internal static class MigrateFollowCommand
{
    public const string Name = "follow";

    /// <summary>Makes the entry in the help. The options are the silo's, so they are not parsed here.</summary>
    public static Command Create()
    {
        var command = new Command(
            Name, "Run a read-only silo that follows a ZooKeeper ensemble. The options of 'serve', such as --data-dir, follow SERVERS.")
        {
            new Argument<string>("SERVERS") { Description = "the client addresses of the ensemble: host:port,host:port" },
        };
        command.TreatUnmatchedTokensAsErrors = false;
        CommandScope.SetAction(command, Task<int> (_) =>
            throw new ToolException(ExitCode.Usage, "the options must come last: migrate follow SERVERS --client-port N --data-dir DIR"));
        return command;
    }

    public static Task<int> RunAsync(string servers, string[] options) => SiloProgram.RunAsync(
        [OptionSources.FollowerArgument, .. options],
        setup => ZooKeeperFollowerMode.Select(setup, stop => FindServersAsync(servers, stop)));

    private static async Task<QuorumServer[]> FindServersAsync(string servers, CancellationToken cancellationToken)
    {
        try
        {
            // The environment provides the other options of the connection.
            var arguments = ToolProgram.CreateRoot([]).Parse([$"--servers={servers}"]);
            var options = ConnectionOptions.Read(arguments, withRoot: false);
            var given = await ConnectionOptions.Queries(arguments).FindServersAsync(cancellationToken);
            Task<QuorumServer[]>[] asking = [.. given.Select(server => AskAsync(server, options, cancellationToken))];
            await foreach (var answer in Task.WhenEach(asking))
            {
                if (answer.IsCompletedSuccessfully)
                    return await answer;
            }
            return await asking[0];
        }
        catch (Exception e) when (FailureMessage.Of(e) is { } failure)
        {
            throw new IOException($"cannot follow {servers}: {failure.Message}", e);
        }
    }

    private static async Task<QuorumServer[]> AskAsync(
        ServerAddress server, CoordinationClientOptions options, CancellationToken cancellationToken)
    {
        const string config = "/zookeeper/config";
        await using var client = await CoordinationClient.ConnectAsync(options.For(server), cancellationToken);
        if (await client.ExistsAsync(config, cancellationToken) is null)
            throw new IOException("ZooKeeper 3.4 does not list its servers. Name its configuration with --zoo-cfg");
        var listed = await client.GetDataAsync(config, cancellationToken);
        QuorumServer[] found = [.. QuorumServer.ParseAll(listed.Text, server.OwnHost)];
        return found.Length > 0
            ? found
            : throw new IOException("a standalone server accepts no observer. Stop it, and use 'coordination migrate import'");
    }
}
