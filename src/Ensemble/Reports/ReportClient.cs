using System.Collections.Concurrent;
using System.Diagnostics;
using System.Text;
using Coordination.Consensus;
using Coordination.Ensemble.Servers;
using Coordination.Ensemble.Transport;

namespace Coordination.Ensemble.Reports;

/// <summary>Asks the silos of other servers for reports. It opens connections of its own, so that votes never wait for a
/// report.</summary>
/// <remarks>A request and its response are one frame of text each. A connection has one request at a time.</remarks>
/// <param name="isConnected">Whether Raft has a connection to a member. A caller need not wait for the others.</param>
internal sealed class ReportClient(
    Handshakes handshakes, Func<int, IEnumerable<EnsembleServer>> addressesOf, Func<MemberId, bool> isConnected)
{
    public const int MaxConnectionsPerServer = 4;

    // A connection keeps a buffer as long as its longest frame.
    private const int MaxReusedLength = 1 << 20;

    private readonly ConcurrentDictionary<int, Pool> _pools = [];
    private volatile bool _isClosed;

    /// <returns>Null if the member cannot be reached, or runs no silo.</returns>
    /// <exception cref="OperationCanceledException">The token is cancelled, which is the only limit of the time.</exception>
    public async Task<string?> AskAsync(MemberId member, string request, CancellationToken cancellationToken)
    {
        if (!isConnected(member))
            return null;
        var pool = _pools.GetOrAdd(member.Server, static _ => new Pool());
        await pool.Slots.WaitAsync(cancellationToken);
        try
        {
            // An idle connection fails if its server has restarted. Requests change nothing, so they can be repeated.
            while (pool.Idle.TryPop(out var idle))
            {
                if (idle.Peer != member || Stopwatch.GetElapsedTime(idle.Since) > ReportServer.IdleTimeout / 2)
                    idle.Frames.Dispose();
                else if (await TryAskAsync(pool, idle.Frames, member, request, cancellationToken) is (true, var repeated))
                    return repeated;
            }
            var (frames, peer) = await handshakes.ConnectAsync(addressesOf(member.Server), Purpose.Reports, cancellationToken);
            if (peer.From == member)
                return (await TryAskAsync(pool, frames, member, request, cancellationToken)).Response;
            frames.Dispose();
            return null;
        }
        catch (IOException)
        {
            return null;
        }
        finally
        {
            pool.Slots.Release();
        }
    }

    public void Close()
    {
        _isClosed = true;
        foreach (var pool in _pools.Values)
        {
            while (pool.Idle.TryPop(out var idle))
                idle.Frames.Dispose();
        }
    }

    private async Task<(bool HasResponded, string? Response)> TryAskAsync(
        Pool pool, FrameStream frames, MemberId member, string request, CancellationToken cancellationToken)
    {
        ReadOnlyMemory<byte> frame;
        try
        {
            await frames.WriteFrameAsync(buffer => buffer.WriteRaw(Encoding.UTF8.GetBytes(request)), cancellationToken);
            frame = await frames.ReadAsync(ReportServer.MaxResponseLength, cancellationToken);
        }
        catch (Exception failure) when (FrameStream.IsConnectionFailure(failure))
        {
            frames.Dispose();
            cancellationToken.ThrowIfCancellationRequested();
            return (false, null);
        }
        // The thread that polls the sockets also receives votes.
        await Task.Yield();
        string? response = frame.IsEmpty ? null : Encoding.UTF8.GetString(frame.Span);
        if (frame.Length > MaxReusedLength)
            frames.Dispose();
        else
            pool.Idle.Push((frames, member, Stopwatch.GetTimestamp()));
        if (_isClosed)
            Close();
        return (true, response);
    }

    private sealed class Pool
    {
        public SemaphoreSlim Slots { get; } = new(MaxConnectionsPerServer);

        public ConcurrentStack<(FrameStream Frames, MemberId Peer, long Since)> Idle { get; } = new();
    }
}
