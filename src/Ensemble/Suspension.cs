using System.Diagnostics;
using System.Net.Sockets;
using Coordination.Consensus;
using Coordination.Consensus.Messages;
using Coordination.Ensemble.Copies;
using Coordination.Ensemble.Disk;
using Coordination.Ensemble.Members;
using Coordination.Ensemble.Repairing;
using Coordination.Ensemble.Transport;
using Coordination.Storage;
using Microsoft.Extensions.Logging;

namespace Coordination.Ensemble;

/// <summary>Runs a <see cref="SuspendedMember"/> in place of an <see cref="EnsembleNode"/>, from a read error until the folder can
/// be read again or is given up. The files are closed meanwhile.</summary>
internal sealed class Suspension(string path, FolderHealth health, ILogger<EnsembleNode> logger) : IPeerListener, IPeers
{
    private const int ChecksPerElection = MemberOptions.TicksPerElection / EnsembleNode.TicksPerCheck;

    // An earlier error continues the backoff.
    private static readonly TimeSpan _healthyAfter = TimeSpan.FromMinutes(1);

    private readonly MemberLogger _log = new(logger);
    private readonly Lock _lock = new();
    private SuspendedMember? _member;
    private PeerNetwork? _network;
    private long _lastEnd;

    /// <param name="failure">The read error.</param>
    /// <param name="options">The settings of this server.</param>
    /// <param name="listener">The listening socket of the port for other servers, which the caller closes.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    public async Task RunAsync(Exception failure, EnsembleOptions options, Socket listener, CancellationToken cancellationToken)
    {
        health.Unreadable(failure.Message);
        _log.Suspended(failure.Message);
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var known = TryReadMemberFile();
        var id = new MemberId(options.Self.Id, known?.Folder ?? 0);
        int elections = Stopwatch.GetElapsedTime(_lastEnd) < _healthyAfter ? _member?.Elections ?? 0 : 0;
        var member = _member = new SuspendedMember(id, this, new RepairRules(), elections);
        var handshakes = new Handshakes(id, options.Cluster, options.Tls, new AddressOnly(options.Self.Host, options.Self.Port));
        // Without its id, the server cannot ask for a replacement. It only waits.
        var network = _network = id.Folder == 0 ? null : new PeerNetwork(id, handshakes, this, _log, ending.Token);
        var others = options.Servers.Where(server => server.Id != id.Server && !server.IsWildcard)
            .ToLookup(static server => server.Id);
        _ = network?.ListenAsync(listener, static (transfer, _) => transfer.Dispose());
        try
        {
            while (true)
            {
                for (int check = 0; check < ChecksPerElection; check++)
                {
                    await Task.Delay(options.ElectionTimeout / ChecksPerElection, cancellationToken);
                    network?.Check(others);
                }
                bool isDue, givesUp;
                lock (_lock)
                    (isDue, givesUp) = (member.Tick(), member.GivesUp);
                if (isDue && await Task.Run(() => TryEnd(known, givesUp, cancellationToken), cancellationToken))
                    break;
            }
            health.Readable();
        }
        finally
        {
            await ending.CancelAsync();
            network?.Close();
            _lastEnd = Stopwatch.GetTimestamp();
        }
    }

    public void Connected(MemberId peer)
    {
    }

    public void Deliver(List<Message> messages)
    {
        lock (_lock)
            messages.ForEach(_member!.Receive);
        _network?.Flush();
    }

    public void Disconnected(MemberId peer)
    {
    }

    public void Send(Message message) => _network?.Send(message);

    private MemberFile? TryReadMemberFile()
    {
        try
        {
            return MemberFile.Read(path);
        }
        catch (DataFolderException)
        {
            return null;
        }
    }

    // The next start of the member verifies the content, and sets the files of a given-up folder aside.
    private bool TryEnd(MemberFile? known, bool givesUp, CancellationToken cancellationToken)
    {
        if (FolderOpener.FindReadError(path, cancellationToken) is not { } cause)
        {
            _log.Resumed();
            return true;
        }
        health.Unreadable(cause);
        // The next suspension knows the id.
        if (known is null)
            return TryReadMemberFile() is not null;
        if (!givesUp)
            return false;
        using (FolderLock.Take(path))
            known.GivenUp().Write(path);
        health.Emptied(cause);
        _log.GivingUp(cause);
        return true;
    }

    // Without its log, the server cannot examine the others. But they must recognize a copy, whose report would cost them a voter.
    private sealed class AddressOnly(string host, int port) : IPeerScreen
    {
        public Introduction Introduce() => new(host, port);

        public Objection Examine(NewPeer peer) => Objection.None;

        public string? Conclude(NewPeer peer, Objection own, Objection received) =>
            received == Objection.None ? null : "it knows this data folder at another address";
    }
}
