using System.CommandLine;
using System.Diagnostics;
using Coordination.Client;
using Coordination.Inspection.Control;
using Coordination.Migration.Files;
using Coordination.Server;
using Coordination.Tool.Commands.Backups;
using Coordination.Tool.Connecting;
using Coordination.Tool.Output;

namespace Coordination.Tool.Commands.Migrating;

/// <summary><c>migrate verify</c>: compares the data of ZooKeeper with that of a silo.</summary>
internal sealed class MigrateVerifyCommand
{
    private static readonly TimeSpan s_poll = TimeSpan.FromMilliseconds(20);

    private readonly FolderArguments _sources =
        new(ArgumentArity.OneOrMore, "ZOOKEEPER", $"host:port,host:port, or the {FolderArguments.Help}");
    private readonly Option<bool> _each =
        new("--each") { Description = "compare each znode also if the digests, which omit ACLs, are equal" };
    private readonly SourceOptions _store = new("read this data folder instead of --servers");

    public static Command Create()
    {
        var verify = new MigrateVerifyCommand();
        var command = new Command("verify", "Compare ZooKeeper with the silo at --servers, and report the first difference.")
        {
            verify._each,
        };
        verify._sources.AddTo(command);
        verify._store.AddTo(command);
        BackupCommands.SetAction(command, verify.RunAsync);
        return command;
    }

    private async Task<int> RunAsync(CommandScope scope)
    {
        var location = _store.Read(scope.Arguments);
        await using var zooKeeper = _sources.Read(scope.Arguments) is [var source] && !Directory.Exists(source)
            ? await ConnectAsync(scope, source)
            : null;
        var silo = location.IsGiven ? null : await scope.ConnectAsync(isReadOnly: true, withRoot: false);
        var follower = zooKeeper is null || silo is null ? null : await CompareDigestsAsync(scope, zooKeeper, silo);
        var result = new MigrationResult(scope);
        string at = follower is null ? "" : $" at zxid {ZnodeText.Hex(follower.Zxid)}";
        if (follower?.Digest == DigestResult.Equal && !scope.Arguments.GetValue(_each))
            return Report(result, $"the digests are equal{at}", ExitCode.Success);
        var comparison = new TreeComparison(
            zooKeeper is null ? ReadFiles(scope) : ComparedZnode.From(zooKeeper, scope.CancellationToken),
            silo is null
                ? await ReadStoreAsync(location, result, scope.CancellationToken)
                : ComparedZnode.From(silo, scope.CancellationToken),
            follower?.Zxid);
        if (await comparison.FindDifferenceAsync(scope.CancellationToken) is { } difference)
            return Report(result, difference, ExitCode.ConditionFailed);
        if (comparison.Changed > 0)
            result.Warn($"{comparison.Changed} znodes have changed meanwhile, and were not compared");
        if (comparison.Denied > 0)
            result.Warn($"{comparison.Denied} subtrees may not be read, and were not compared: use --digest super:PASSWORD");
        return follower?.Digest == DigestResult.Different
            ? Report(result, $"the digests differ{at}, although {comparison.Equal} znodes are equal", ExitCode.ConditionFailed)
            : Report(result, $"{comparison.Equal} znodes are equal{at}", comparison.Denied > 0 ? ExitCode.AccessDenied : ExitCode.Success);
    }

    private static async Task<CoordinationClient> ConnectAsync(CommandScope scope, string servers)
    {
        if (!servers.Contains(':') || servers.Split(',').Any(static server => ServerArgument.Parse(server.Trim()) is null))
            throw new ToolException(ExitCode.Usage, $"{servers} is neither a folder nor HOST:PORT");
        return await CoordinationClient.ConnectAsync(ConnectionOptions.Read(scope.Arguments, servers), scope.CancellationToken);
    }

    // A follower of this ensemble receives the session of this program. Returns null for any other silo.
    private static async Task<FollowerStatus?> CompareDigestsAsync(
        CommandScope scope, CoordinationClient zooKeeper, CoordinationClient silo)
    {
        if (await FollowerRequest.FindStatusAsync(silo, scope.CancellationToken) is null or { HasTakenOver: true })
            return null;
        var timeout = ConnectionOptions.Read(scope.Arguments).ConnectTimeout;
        for (var waited = Stopwatch.StartNew(); waited.Elapsed < timeout; await Task.Delay(s_poll, scope.CancellationToken))
        {
            var status = await silo.SendAsync(new FollowerRequest(FollowerCommand.Status, zooKeeper.Session!.Id), scope.CancellationToken);
            if (status.Digest == DigestResult.UnknownSession)
                continue;
            // The server of this client may be behind the silo.
            await zooKeeper.SyncAsync("/", scope.CancellationToken);
            return status;
        }
        return null;
    }

    private ZnodeSource ReadFiles(CommandScope scope)
    {
        var folders = new ZooKeeperFolders(_sources.Open(scope.Arguments));
        using var server = folders.LoadLatest(scope.CancellationToken);
        _sources.AcceptData.Check(scope.Arguments, server.Gaps);
        return ComparedZnode.From(server.ReadTree().Load());
    }

    private static async Task<ZnodeSource> ReadStoreAsync(
        StoreLocation location, MigrationResult result, CancellationToken cancellationToken)
    {
        await using var store = await StoreFiles.OpenAsync(location with { NeedsMajority = false }, result.Warn, cancellationToken);
        var replica = await ReplicaLoader.LoadAsync(Guid.Empty, store.Log, store.OpenCheckpoint(), null, cancellationToken);
        return ComparedZnode.From(replica.State.Tree);
    }

    private static int Report(MigrationResult result, string line, int exitCode)
    {
        result.Write(line, new ComparisonJson(Equal: exitCode == ExitCode.Success, line));
        return exitCode;
    }
}
