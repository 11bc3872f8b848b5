using System.CommandLine;
using System.Diagnostics;
using Coordination.Client;
using Coordination.Inspection.Control;
using Coordination.Migration.Files;
using Coordination.Migration.Following;
using Coordination.Tool.Commands.Backups;
using Coordination.Tool.Connecting;
using Coordination.Tool.Output;

namespace Coordination.Tool.Commands.Migrating;

/// <summary><c>migrate takeover</c>: makes the follower of a stopped ensemble accept writes.</summary>
internal sealed class MigrateTakeoverCommand
{
    private const int ChunkLength = 64 << 10;

    private static readonly TimeSpan s_poll = TimeSpan.FromMilliseconds(200);

    private readonly FolderArguments _folders = new(ArgumentArity.ZeroOrMore);
    private readonly AcceptLossOption _acceptsLoss = new();

    public static Command Create()
    {
        var takeover = new MigrateTakeoverCommand();
        var command = new Command("takeover", "Let the silo at --servers accept writes, after the ensemble that it follows has stopped.");
        takeover._folders.AddTo(command);
        command.Options.Add(takeover._acceptsLoss);
        CommandScope.SetAction(command, takeover.RunAsync);
        return command;
    }

    private async Task RunAsync(CommandScope scope)
    {
        if (await ConnectionOptions.Queries(scope.Arguments).FindServersAsync(scope.CancellationToken) is not [var silo])
            throw new ToolException(ExitCode.Usage, "--servers must name only the silo that follows the ensemble");
        var client = await scope.ConnectAsAdministratorAsync(isReadOnly: true);
        var status = await FollowerRequest.FindStatusAsync(client, scope.CancellationToken)
            ?? throw new ToolException(ExitCode.ConditionFailed, $"{silo} is not a silo that follows an ensemble");
        var result = new MigrationResult(scope);
        int added = 0;
        if (status.HasTakenOver)
        {
            result.Warn("the silo had already taken over");
        }
        else
        {
            // The files are complete only when the servers have stopped.
            status = await SendWhenStoppedAsync(scope, client, FollowerCommand.Probe);
            var missing = ReadMissing(scope, status, result);
            foreach (var (i, chunk) in missing.Encoded.Chunk(ChunkLength).Index())
                await new FollowerRequest(FollowerCommand.AddMissing, i * ChunkLength, chunk)
                    .SendAsync(client, scope.CancellationToken);
            scope.InterruptionMessage = "interrupted; the silo may have taken over. Repeat the command";
            status = await SendWhenStoppedAsync(scope, client, FollowerCommand.TakeOver, missing.Encoded.Length);
            added = missing.Count;
        }
        if (status.Unreachable.Length > 0)
            result.Warn($"the silo cannot reach {status.Unreachable}. Make sure that ZooKeeper does not run there");
        string zxid = ZnodeText.Hex(status.Zxid);
        result.Write($"took over after zxid {zxid} (transactions added from files: {added})", new TakeoverJson(zxid, added));
    }

    // A server that has just received its signal needs a moment.
    private static async Task<FollowerStatus> SendWhenStoppedAsync(
        CommandScope scope, CoordinationClient client, FollowerCommand command, long number = 0)
    {
        var timeout = ConnectionOptions.Read(scope.Arguments).ConnectTimeout;
        for (var waited = Stopwatch.StartNew(); ; await Task.Delay(s_poll, scope.CancellationToken))
        {
            var status = await new FollowerRequest(command, number).SendAsync(client, scope.CancellationToken);
            if (status.Running.Length == 0)
                return status;
            if (waited.Elapsed > timeout)
                throw new ToolException(ExitCode.ConditionFailed, $"ZooKeeper still runs at {status.Running}. Stop all its servers first");
        }
    }

    private MissingTransactions ReadMissing(CommandScope scope, FollowerStatus status, MigrationResult result)
    {
        if (_folders.Open(scope.Arguments) is not { Length: > 0 } servers)
        {
            ReportDanger("the silo may lack the last writes of the servers: name the folders of a majority");
            return new MissingTransactions([], 0);
        }
        var folders = new ZooKeeperFolders(servers);
        if (folders.GetMinorityWarning(status.Servers) is { } warning)
            ReportDanger(warning);
        return MissingTransactions.Read(folders, status, scope.CancellationToken);

        void ReportDanger(string danger)
        {
            _acceptsLoss.Expect(scope.Arguments, danger);
            result.Warn(danger);
        }
    }
}
