using System.Net.Sockets;
using Coordination.Ensemble;
using Coordination.Ensemble.Servers;
using Coordination.Ensemble.Switching;
using Coordination.Hosting.Options;
using Coordination.Storage;
using Coordination.Storage.Backups;
using Coordination.Storage.Sqlite;

namespace Coordination.Hosting.Switching;

/// <summary>Takes a silo with <c>--replace-zookeeper</c> from ZooKeeper's folder to the start of its member.</summary>
internal sealed class EnsembleSwitch(ReplacedServer server, SiloOptions options) : IDisposable
{
    private SwitchStart _start;
    private volatile SwitchNode? _node;
    private volatile bool _isImporting;

    /// <summary>What the switch waits for; null if it does not run.</summary>
    public string? Obstacle => _isImporting ? "it imports ZooKeeper's data" : _node?.Obstacle;

    /// <summary>Why the silo has nothing to contribute; null if it has, or if it belongs to an ensemble.</summary>
    public string? Problem { get; private set; }

    /// <summary>Checks the folders and the settings. It changes nothing.</summary>
    /// <param name="servers">The servers of the silo's ensemble.</param>
    /// <param name="cancellationToken">Cancels the reading.</param>
    /// <exception cref="OptionException">The silo must not start.</exception>
    public void Check(IEnumerable<EnsembleServer> servers, CancellationToken cancellationToken)
    {
        var data = ReadData(options.DataDir);
        if (server.Rules.IgnoresOption(data))
        {
            _start = SwitchStart.Join;
            return;
        }
        server.ExpectWritable();
        server.ReadState();
        _start = server.Rules.ChooseStart(server.State.Stage, data, () => server.Counts(cancellationToken));
        Problem = data == SiloData.None ? server.Problem : null;
        if (_start == SwitchStart.Reject)
        {
            throw new OptionException(
                $"{options.DataDir} has the data of an earlier import or restore, which can lack ZooKeeper's last writes. Move it "
                + $"aside, or see {SwitchMember.Manual}");
        }
        if (_start == SwitchStart.Join)
            return;
        var participants = servers.Where(static each => each.Role == SiloRole.Participant).Select(static each => each.Id);
        if (string.Join(", ", participants.Order()) is var listed && listed != server.Voters)
        {
            throw new OptionException(
                $"--ensemble lists the voters {listed}, but ZooKeeper has {(server.Voters is "" ? "none" : server.Voters)}. Remove "
                + "--ensemble, and change the servers after the switch");
        }
        server.Prepare();
    }

    /// <summary>Waits, as long as it takes, until this server has the import or has found the ensemble.</summary>
    /// <returns>The options of its member.</returns>
    public async Task<EnsembleOptions> RunAsync(
        EnsembleOptions ensemble, Func<EnsembleOptions, Socket> listen, ILogger<EnsembleNode> logger,
        CancellationToken cancellationToken)
    {
        if (_start == SwitchStart.TakePart && server.State.Stage < SwitchStage.Importing)
        {
            using var listener = listen(ensemble);
            _node = new SwitchNode(options.DataDir, () => SiloStore.OpenFolder(options), ensemble, logger);
            await _node.RunAsync(
                server.State, next => server.Store(next, cancellationToken), server.ExtraSessionTime, listener, cancellationToken);
            _node = null;
        }
        if (_start == SwitchStart.TakePart && server.State.Stage == SwitchStage.Importing)
        {
            _isImporting = true;
            await Task.Run(() => ImportAsync(cancellationToken), cancellationToken);
            _isImporting = false;
        }
        var origin = _start == SwitchStart.Bootstrap ? server.State.Origin : null;
        _start = SwitchStart.Join;
        server.Dispose();
        return ensemble with
        {
            AwaitsImport = server.Rules.ForbidsEmptyEnsemble,
            NoFounding = ensemble.NoFounding && origin is null,
            Origin = origin,
            JoinsOnlyBecause = Problem,
        };
    }

    public void Dispose() => server.Dispose();

    private static SiloData ReadData(string folder)
    {
        if (File.Exists(Path.Combine(folder, MemberFile.Name)))
            return SiloData.Member;
        string path = Path.Combine(folder, LogFile.Name);
        if (!File.Exists(path) || FolderRestore.IsInterrupted(folder))
            return SiloData.None;
        using var log = LogFile.Format.OpenUnchanged(path);
        return RaftTable.Read(log) is { HasJoined: true } ? SiloData.Member
            : new LogReader(log).ReadTail().Position > 0 ? SiloData.Imported
            : SiloData.None;
    }

    private async Task ImportAsync(CancellationToken cancellationToken)
    {
        // An import appears at once. So one that an earlier run has left is complete.
        if (ReadData(options.DataDir) == SiloData.None)
            await server.ImportAsync(cancellationToken);
        new FoundingFile(options.DataDir).Create();
        server.Store(server.State with { Stage = SwitchStage.Imported }, cancellationToken);
        _start = SwitchStart.Bootstrap;
    }
}
