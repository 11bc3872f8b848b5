using System.Text;
using Coordination.Client;
using Coordination.Client.Recipes;
using Coordination.Cluster.Tests.Histories.Faults;
using Coordination.Cluster.Tests.Histories.Recording;
using Coordination.Grains;
using Coordination.Grains.Messages;
using Orleans;
using Orleans.Runtime;
using ErrorCode = Coordination.Protocol.ErrorCode;
using WatchEventType = Coordination.Protocol.WatchEventType;

namespace Coordination.Cluster.Tests.Histories.Clients;

/// <summary>An Orleans client that writes, reads and watches, and records everything. The end of its session of 10 s fails the
/// test.</summary>
internal sealed class GrainClient(IGrainFactory grains, GrainHistory history, FaultLog notes, int seed) : IZnodeObserver
{
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(10);

    private readonly Random _random = new(seed);

    public Task RunAsync(CancellationToken stopping) => history.IsOrdered ? RunSessionAsync(stopping) : RunDirectAsync(stopping);

    public Task ZnodeChangedAsync(ZnodeEvent znodeEvent)
    {
        history.Events.Enqueue(znodeEvent);
        return Task.CompletedTask;
    }

    private static async Task<T?> TryAsync<T>(Task<T> call)
    {
        try
        {
            return await call;
        }
        catch (Exception failure) when (failure is OrleansException or TimeoutException
            or ZnodeException { Code: ErrorCode.ConnectionLoss or ErrorCode.SystemError })
        {
            return default;
        }
    }

    private static ZnodeOperation[] SetsOf(GrainWrite write) =>
        [.. write.Paths.Select(path => ZnodeOperation.Set(path, Encoding.UTF8.GetBytes(write.Mark)))];

    private async Task RunSessionAsync(CancellationToken stopping)
    {
        await using var session = await OrleansSession.OpenAsync(
            grains, static options => options with { SessionTimeout = s_timeout }, stopping);
        var ended = session.Ended;
        session.Client.StateChanged += change =>
            notes.Note($"{history.Name}: {change} {((CoordinationClient)session.Client).ConnectFailure}");
        history.Start = (await session.Znode(GrainHistory.Root).GetAsync(stopping)).Zxid;
        using var done = new CancellationTokenSource();
        var watching = WatchAsync(session, done.Token);
        for (long seen = history.Start; !stopping.IsCancellationRequested; await PauseAsync())
        {
            await (_random.Next(8) == 0 ? WriteFencedAsync(session) : Task.CompletedTask);
            var writes = Enumerable.Range(0, _random.Next(1, 6)).Select(_ => NextWrite()).ToList();
            var commits = writes.ConvertAll(write => session.CommitAsync(SetsOf(write)));
            string path = NextKey();
            var read = session.Znode(path).GetAsync(CancellationToken.None);
            foreach (var (write, commit) in writes.Zip(commits))
                write.Zxid = seen = (await commit).Zxid;
            Record(path, await read, seen);
            Assert.False(ended.IsCancellationRequested || watching.IsCompleted, $"{history.Name} has ended: {watching.Exception}");
        }
        await WaitForEventsAsync();
        await done.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => watching);
    }

    private async Task WatchAsync(OrleansSession session, CancellationToken done)
    {
        await foreach (var change in session.WatchAsync(GrainHistory.Keys, history.Start, cancellationToken: done))
        {
            var type = change.Kind == ZnodeChangeKind.DataSet ? WatchEventType.NodeDataChanged : WatchEventType.None;
            history.Events.Enqueue(new ZnodeEvent(type, change.Path, change.Zxid));
        }
    }

    // The second write follows the release, and must be rejected.
    private async Task WriteFencedAsync(OrleansSession session)
    {
        var held = await new DistributedLock(session.Client, $"{GrainHistory.Root}/lock").AcquireAsync();
        var (fence, write) = (ZnodeOperation.CheckHeld(held.Path, held.FencingToken), NextWrite(held.FencingToken));
        write.Zxid = (await session.CommitAsync([fence, .. SetsOf(write)])).Zxid;
        await held.DisposeAsync();
        var late = NextWrite(held.FencingToken);
        var failure = await Assert.ThrowsAsync<ZnodeException>(() => session.CommitAsync([fence, .. SetsOf(late)]));
        late.IsRejected = failure.Code == ErrorCode.NoNode;
    }

    private async Task RunDirectAsync(CancellationToken stopping)
    {
        var session = await GrainSession.OpenAsync(
            grains, _random.NextInt64(1, long.MaxValue), new SessionOpening((int)s_timeout.TotalMilliseconds));
        var keys = session.Znode(GrainHistory.KeyParent);
        using var done = new CancellationTokenSource();
        var alive = RepeatAsync(s_timeout / 5, async () => Assert.False(await TryAsync(HasEndedAsync()), "expired"), done.Token);
        history.Start = await keys.SubscribeRecursivelyAsync(this);
        var renewing = RepeatAsync(TimeSpan.FromMinutes(2), () => TryAsync(keys.SubscribeRecursivelyAsync(this)), done.Token);
        for (; !stopping.IsCancellationRequested && !alive.IsCompleted; await PauseAsync())
        {
            var write = NextWrite();
            try
            {
                write.Zxid = write.Paths is [var only]
                    ? await TryAsync(SetAsync(only, write.Mark))
                    : (await TryAsync(session.CommitAsync(SetsOf(write))))?.Zxid;
            }
            catch (ZnodeException failure) when (failure.Code == ErrorCode.SessionMoved)
            {
                // A silo has died between an attachment and its response.
                write.IsRejected = true;
            }
            var (path, seen) = (NextKey(), session.Ticket.Seen);
            if (await TryAsync(session.Znode(path).GetAsync()) is { } read)
                Record(path, read, Math.Max(seen, write.Zxid ?? 0));
        }
        await Task.WhenAny(alive, WaitForEventsAsync()).Unwrap();
        await done.CancelAsync();
        await Task.WhenAll(alive, renewing);
        await session.CloseAsync();

        async Task<bool> HasEndedAsync() => !await session.KeepAliveAsync();

        async Task<long?> SetAsync(string path, string mark) =>
            (await session.Znode(path).SetAsync(Encoding.UTF8.GetBytes(mark))).Mzxid;
    }

    private static async Task RepeatAsync(TimeSpan pause, Func<Task> work, CancellationToken done)
    {
        while (true)
        {
            await Task.Delay(pause, done).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (done.IsCancellationRequested)
                return;
            await work();
        }
    }

    private async Task WaitForEventsAsync()
    {
        var last = history.Writes.FindLast(static write => write is { Zxid: not null, FencingToken: 0 })!;
        history.End = last.Zxid!.Value;
        await Wait.UntilAsync(
            () => history.Events.Any(one => one.Zxid > history.End
                || (one.Zxid == history.End && (one.Path == last.Paths[^1] || one.Type == WatchEventType.None))),
            () => $"{history.Name} does not receive 0x{history.End:x} after {history.Events.LastOrDefault()}");
    }

    private GrainWrite NextWrite(long fencingToken = 0)
    {
        string[] paths = fencingToken != 0 ? [GrainHistory.Fenced] : _random.Next(3) == 0 ? GrainHistory.Keys : [NextKey()];
        history.Writes.Add(new GrainWrite($"{history.Name}:{history.Writes.Count}", paths, fencingToken));
        return history.Writes[^1];
    }

    private string NextKey() => GrainHistory.Keys[_random.Next(GrainHistory.Keys.Length)];

    private void Record(string path, Grains.Messages.ZnodeData read, long seen) =>
        history.Reads.Add(new GrainRead(path, Encoding.UTF8.GetString(read.Data ?? []), read.Zxid, seen));

    private Task PauseAsync() => Task.Delay(_random.Next(600));
}
