using System.Diagnostics;
using System.Net.Sockets;
using Coordination.Consensus;
using Coordination.Consensus.Messages;
using Coordination.Ensemble.Copies;
using Coordination.Ensemble.Disk;
using Coordination.Ensemble.Members;
using Coordination.Ensemble.Repairing;
using Coordination.Ensemble.Servers;
using Coordination.Ensemble.Transport;
using Coordination.Storage;
using Coordination.Storage.Folders;
using Microsoft.Extensions.Logging;

namespace Coordination.Ensemble;

/// <summary>Runs a <see cref="SuspendedMember"/> in place of an <see cref="EnsembleNode"/>, after a read error or an
/// <see cref="UnusableLogException"/>, until the folder can be read again or is given up. The files are closed meanwhile.</summary>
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

    /// <summary>What a server waits for while a failure suspends it.</summary>
    public static string Explain(Exception failure, FolderHealth health) => failure is UnusableLogException
        ? $"it cannot use its log, and keeps the files: {failure.Message}. If files are missing, stop this server, put them back, "
            + "and start it. Otherwise start the other servers: a healthy majority repairs it"
        : $"it cannot read its data folder, and keeps the files: {health.Cause}";

    /// <param name="failure">The cause.</param>
    /// <param name="options">The settings of this server.</param>
    /// <param name="stored">The last list of servers that this process has read; empty if there is none.</param>
    /// <param name="listener">The listening socket of the port for other servers, which the caller closes.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    public async Task RunAsync(
        Exception failure, EnsembleOptions options, IReadOnlyList<EnsembleServer> stored, Socket listener,
        CancellationToken cancellationToken)
    {
        bool isReadError = failure is not UnusableLogException;
        health.Unreadable(failure.Message);
        if (isReadError)
        {
            _log.Suspended(failure.Message);
        }
        else
        {
            _log.Damaged(failure.Message);
            _log.Waiting(Explain(failure, health));
        }
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var known = TryReadMemberFile();
        var id = new MemberId(options.Self.Id, known?.Folder ?? 0);
        int elections = Stopwatch.GetElapsedTime(_lastEnd) < _healthyAfter ? _member?.Elections ?? 0 : 0;
        var repair = new RepairOptions { AutoReplace = options.AutoReplace, FormerFolders = known?.Former ?? [] };
        var screen = new SuspendedScreen(options.Self, [.. stored, .. options.Servers], repair.CopyRules);
        var member = _member = new SuspendedMember(id, this, screen, repair, isReadError, elections);
        var handshakes = new Handshakes(id, options.Cluster, options.Tls, screen);
        // Without its id, the server cannot ask for a replacement, or learn of its removal. It only waits.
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
                if (!isDue)
                    continue;
                if (!isReadError)
                {
                    GiveUp(known!, failure.Message);
                    break;
                }
                if (await Task.Run(() => TryEnd(known, givesUp, cancellationToken), cancellationToken))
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
        if (givesUp)
            GiveUp(known, cause);
        return givesUp;
    }

    private void GiveUp(MemberFile known, string cause)
    {
        using (FolderLock.Take(path))
        {
            // The folder was not locked meanwhile, so it can have other data now, such as a restored backup.
            if (!IsStill(known))
                return;
            known.GivenUp().Write(path);
        }
        health.Emptied(cause);
        _log.GivingUp(cause);
    }

    private bool IsStill(MemberFile known)
    {
        try
        {
            return MemberFile.Read(path)?.Folder == known.Folder;
        }
        catch (DataFolderException)
        {
            // The read errors have reached this file, too.
            return true;
        }
    }
}
