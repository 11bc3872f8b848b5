using System.Net.Sockets;
using Coordination.Consensus;
using Coordination.Consensus.Messages;
using Coordination.Ensemble.Disk;
using Coordination.Ensemble.Members;
using Coordination.Ensemble.Repairing;
using Coordination.Ensemble.Transport;
using Coordination.Storage.Folders;
using Microsoft.Extensions.Logging;

namespace Coordination.Ensemble.Switching;

/// <summary>Runs a <see cref="SwitchMember"/> with a clock and a network, before an <see cref="EnsembleNode"/> takes the
/// port.</summary>
/// <param name="path">The silo's data folder, which is empty.</param>
/// <param name="open">Opens or creates it.</param>
internal sealed class SwitchNode(string path, Func<DataFolder> open, EnsembleOptions options, ILogger<EnsembleNode> logger)
    : IPeerListener, IPeers
{
    private const int TicksBeforeObstacle = 10;
    // ZooKeeper's leader logs an error for each attempt. A silo that starts later connects by itself.
    private const int TicksOfFrequentDialling = 50;
    private const int TicksBetweenLaterDialling = 50;

    private static readonly TimeSpan _tick = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan _closeTimeout = TimeSpan.FromSeconds(5);

    private readonly MemberLogger _log = new(logger);
    private readonly Lock _lock = new();
    private SwitchMember? _member;
    private PeerNetwork? _network;
    // The step that is being stored. Locking reads the whole folder, and the connections must stay alive meanwhile.
    private Task<SwitchState>? _storing;
    private volatile string? _obstacle;

    /// <inheritdoc cref="SwitchMember.Explain"/>
    public string? Obstacle => _obstacle;

    /// <inheritdoc cref="SwitchMember.JoinsOnlyBecause"/>
    public string? JoinsOnlyBecause { get; init; }

    /// <inheritdoc cref="SwitchMember.HasFoundData"/>
    public bool HasFoundData
    {
        get
        {
            lock (_lock)
                return _member is { HasFoundData: true };
        }
    }

    /// <summary>Waits, as long as it takes, until this server has to import its folder or can join the ensemble.</summary>
    /// <param name="state">The stored state.</param>
    /// <param name="store">Stores the next state durably, and returns it as it is stored. It may block.</param>
    /// <param name="extraSessionTime">See <see cref="SwitchRules.ExtraSessionTime"/>.</param>
    /// <param name="listener">The listening socket of the port for other servers, which the caller closes.</param>
    public async Task RunAsync(
        SwitchState state, Func<SwitchState, SwitchState> store, long extraSessionTime, Socket listener,
        CancellationToken cancellationToken)
    {
        // The server that bootstraps lists this one with the id in its reports, so that must be the id of its later member.
        var (folder, _) = new FolderOpener(path, options.Self.Id, open, new FolderHealth(), _log).Open();
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var handshakes = new Handshakes(folder.Id, options.Cluster, options.Tls) { ExpectsZooKeeper = true };
        _member = new SwitchMember(
            folder.Id, options.Servers, options.ClientAddress, extraSessionTime, this, new SwitchRules(), state)
        {
            JoinsOnlyBecause = JoinsOnlyBecause,
        };
        _network = new PeerNetwork(folder.Id, handshakes, this, _log, ending.Token);
        _ = _network.ListenAsync(listener, static (transfer, _) => transfer.Dispose());
        try
        {
            await DecideAsync(_member, _network, store, cancellationToken);
        }
        finally
        {
            await ending.CancelAsync();
            _network.Close();
            // The caller releases what the step uses. A step that outlasts this wait ends like one that is killed, and is repeated.
            if (_storing is Task step)
                await step.WaitAsync(_closeTimeout, CancellationToken.None).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await folder.CloseAsync(_closeTimeout);
        }
    }

    public void Connected(MemberId peer)
    {
    }

    public void Deliver(List<Message> messages)
    {
        lock (_lock)
            messages.ForEach(_member!.Receive);
        _network!.Flush();
    }

    public void Disconnected(MemberId peer)
    {
        lock (_lock)
            _member!.Disconnected(peer.Server);
    }

    public void Send(Message message) => _network!.Send(message);

    private async Task DecideAsync(
        SwitchMember member, PeerNetwork network, Func<SwitchState, SwitchState> store, CancellationToken cancellationToken)
    {
        var others = options.Servers.Where(server => server.Id != options.Self.Id && !server.IsWildcard).ToList();
        int ticksWithObstacle = 0;
        for (long ticks = 0; member.State.Stage < SwitchStage.Importing; ticks++)
        {
            string obstacle;
            lock (_lock)
            {
                member.Tick();
                if (_storing is null && member.Decide() is { } next)
                    _storing = Task.Run(() => store(next), CancellationToken.None);
                obstacle = _storing is null ? member.Explain()
                    : $"it {(JoinsOnlyBecause is null ? "locks and " : "")}reads ZooKeeper's folder";
            }
            bool dials = ticks < TicksOfFrequentDialling || ticks % TicksBetweenLaterDialling == 0;
            network.Check(others.Where(_ => dials).ToLookup(static server => server.Id));
            ticksWithObstacle = obstacle == _obstacle ? ticksWithObstacle + 1 : 0;
            _obstacle = obstacle;
            if (ticksWithObstacle == TicksBeforeObstacle)
                _log.Waiting(obstacle);

            var pause = Task.Delay(_tick, cancellationToken);
            await await Task.WhenAny(_storing ?? pause, pause);
            if (_storing is not { IsCompleted: true })
                continue;
            var stored = await _storing;
            _storing = null;
            lock (_lock)
                member.State = stored;
        }
    }
}
