using Coordination.Engine;
using Coordination.Server;
using Coordination.Storage;

namespace Coordination.Grains.Znodes;

/// <summary>Reads the replica for grains, once it has applied everything that the client has seen.</summary>
internal sealed class ReplicaReader(Replica replica, LogTailReader tail, ServingPermission permission, TimeProvider time)
{
    private static readonly TimeSpan _catchUpTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan _syncTimeout = TimeSpan.FromMilliseconds(100);

    /// <inheritdoc cref="LogTailReader.IsShared"/>
    public bool IsShared => tail.IsShared;

    /// <summary>Reads the state under the replica's lock.</summary>
    /// <param name="path">The path for error messages.</param>
    /// <param name="seen">The last zxid that the client has seen. If it is applied already, the read does not wait.</param>
    /// <param name="read">Reads the state.</param>
    /// <exception cref="ZnodeException">CONNECTIONLOSS: the silo may not serve clients now, or the replica does not reach the zxid
    /// within ten seconds, or never.</exception>
    public async Task<T> LookAsync<T>(string path, long seen, Func<CoordinationState, T> read)
    {
        while (true)
        {
            if (!permission.MayServe(permission.Now))
                throw new ZnodeException(ErrorCode.ConnectionLoss, path);
            if (replica.LastZxid < seen)
            {
                await CatchUpAsync(path, seen);
                continue;
            }
            using (replica.Lock.EnterRead())
            {
                // Not while an entry is partially applied.
                if (!replica.State.HasPartialEntry)
                    return read(replica.State);
            }
            await replica.WhenSettledAsync(CancellationToken.None);
        }
    }

    /// <summary>Applies what other silos have written, for a client that expects a znode which this silo does not have. Returns
    /// early if the log does not respond soon.</summary>
    /// <param name="path">The path for error messages.</param>
    /// <exception cref="ZnodeException">CONNECTIONLOSS: the log no longer contains what this silo has applied.</exception>
    public async Task TryCatchUpAsync(string path)
    {
        try
        {
            await tail.TrySyncAsync(_syncTimeout, CancellationToken.None);
        }
        catch (LogHistoryChangedException e)
        {
            throw new ZnodeException(ErrorCode.ConnectionLoss, path, e.Message);
        }
    }

    /// <summary>Reads the last zxid of the log, after the replica has applied it.</summary>
    /// <param name="what">The subject of error messages.</param>
    /// <exception cref="ZnodeException">CONNECTIONLOSS: the log cannot be read now.</exception>
    public async Task<long> ReadLastZxidAsync(string what)
    {
        await CatchUpAsync(what, 0);
        return await LookAsync(what, 0, static state => state.LastZxid);
    }

    // Waits for the tail of the log and not for the zxid, which the log may no longer contain, or never did.
    private async Task CatchUpAsync(string path, long seen)
    {
        using var timeout = new CancellationTokenSource(_catchUpTimeout, time);
        try
        {
            await tail.SyncAsync(timeout.Token);
        }
        catch (OperationCanceledException)
        {
            throw new ZnodeException(
                ErrorCode.ConnectionLoss, path, $"timeout while this silo, at zxid 0x{replica.LastZxid:x}, reads the end of the log");
        }
        catch (Exception e) when (e is LogUnavailableException or LogHistoryChangedException)
        {
            throw new ZnodeException(ErrorCode.ConnectionLoss, path, e.Message);
        }
        if (replica.LastZxid < seen)
        {
            throw new ZnodeException(
                ErrorCode.ConnectionLoss, path, $"the client has seen zxid 0x{seen:x}, but the log ends at 0x{replica.LastZxid:x}");
        }
    }
}
