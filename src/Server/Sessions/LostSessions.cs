using System.Security.Cryptography;
using Coordination.Engine;
using Coordination.Grains;
using Coordination.Storage;
using Microsoft.Extensions.Logging;

namespace Coordination.Server.Sessions;

/// <summary>Expires a session whose client has seen a zxid that the database or an import has lost, because its locks may be
/// gone.</summary>
/// <remarks>Only the <see cref="ImportGap"/> and the gaps that the database has recorded count. The log has other gaps, whose zxids
/// a healthy client can know: for example, ZooKeeper reports the start of an epoch that has no transaction.</remarks>
internal sealed partial class LostSessions(
    ILog log, Replica replica, LogTailReader tail, SessionWriter writer, TimeProvider time, ILogger<LostSessions> logger)
{
    private static readonly TimeSpan _timeout = TimeSpan.FromSeconds(5);

    private readonly SharedRequest<IReadOnlyList<FailoverGap>> _request = new();
    private volatile KnownGaps _known = new(0, []);

    /// <summary>Like <see cref="ExpireIfAffectedAsync"/>, but first catches up with the client.</summary>
    /// <remarks>The replica then has either the client's zxid or the end of its gap. If a failover loses that zxid later, this
    /// silo cannot append the attachment or the write that follows.</remarks>
    public async ValueTask CatchUpAndCheckAsync(long id, byte[] password, long seen)
    {
        if (log.Failovers is not null && seen > replica.LastZxid)
            await ReadAsync(id, token => tail.SyncAsync(token).AsTask());
        await ExpireIfAffectedAsync(id, password, seen);
    }

    /// <summary>Closes a session if its client has seen a zxid in a gap that this silo has applied.</summary>
    /// <param name="password">With a wrong one, nothing happens.</param>
    /// <param name="seen">The last zxid that the client has seen.</param>
    /// <exception cref="ZnodeException">The log cannot be read now, or the write failed.</exception>
    public ValueTask ExpireIfAffectedAsync(long id, byte[]? password, long seen)
    {
        int epoch = Zxid.EpochOf(replica.LastZxid);
        if (Zxid.EpochOf(seen) >= epoch || FindAttachment(id, password) is not { } attached)
            return default;
        long imported = ReadImportedZxid();
        if (ImportGap.IsSeen(attached, seen, imported))
        {
            LogIncompleteImport(id, seen, imported);
            return CloseAsync(id, attached);
        }
        if (log.Failovers is not { } failovers)
            return default;
        // Each gap ends with a new epoch. Without one since the attachment, the database need not be asked.
        return Zxid.EpochOf(attached) >= epoch ? default : ExpireIfInGapAsync(failovers, id, attached, seen, epoch);
    }

    private long ReadImportedZxid()
    {
        using (replica.Lock.EnterRead())
            return replica.State.NextOfCounter(ImportGap.Counter);
    }

    private long? FindAttachment(long id, byte[]? password)
    {
        using (replica.Lock.EnterRead())
        {
            return replica.State.Sessions.TryGetValue(id, out var session)
                && CryptographicOperations.FixedTimeEquals(session.Password.Span, password)
                ? session.AttachZxid
                : null;
        }
    }

    private async ValueTask ExpireIfInGapAsync(IFailoverHistory failovers, long id, long attached, long seen, int epoch)
    {
        var known = _known;
        if (known.Epoch < epoch)
        {
            var read = _request.SendAsync(() => failovers.ReadGapsAsync(CancellationToken.None).AsTask());
            await ReadAsync(id, read.WaitAsync);
            _known = known = new KnownGaps(epoch, await read);
        }
        // Clients such as kazoo keep the lost zxid in their next session, which has lost nothing.
        if (!known.Gaps.Any(gap => gap.Contains(seen) && attached <= gap.LastKept))
            return;
        LogExpiring(id, seen);
        await CloseAsync(id, attached);
    }

    private async ValueTask CloseAsync(long id, long attached)
    {
        if (!await writer.CloseAsync(id, attached))
            throw new ZnodeException(ErrorCode.SessionMoved, $"session 0x{id:x}");
    }

    private async Task ReadAsync(long id, Func<CancellationToken, Task> read)
    {
        using var timeout = new CancellationTokenSource(_timeout, time);
        try
        {
            await read(timeout.Token);
        }
        catch (Exception e) when (e is LogUnavailableException or LogHistoryChangedException or OperationCanceledException)
        {
            throw new ZnodeException(ErrorCode.ConnectionLoss, $"session 0x{id:x}", "the log cannot be read now");
        }
    }

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "Expiring session 0x{Id:x}: its client has seen zxid 0x{Seen:x}, which a failover or a restore has lost")]
    private partial void LogExpiring(long id, long seen);

    [LoggerMessage(
        Level = LogLevel.Error,
        Message = "Expiring session 0x{Id:x}: its client has seen zxid 0x{Seen:x}, but the import from ZooKeeper ends at "
            + "0x{Imported:x}. The import lacks acknowledged writes, so keep the folders of all ZooKeeper servers")]
    private partial void LogIncompleteImport(long id, long seen, long imported);

    /// <param name="Epoch">The replica had reached this epoch before the read, so no gap up to it is missing.</param>
    private sealed record KnownGaps(int Epoch, IReadOnlyList<FailoverGap> Gaps);
}
