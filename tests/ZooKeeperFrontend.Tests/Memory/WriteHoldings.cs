using Coordination.Grains;
using Coordination.Grains.Messages;
using Coordination.ZooKeeperFrontend.Tests.QueuedReading;
using Coordination.ZooKeeperFrontend.Tests.Wire;
using Orleans;
using ErrorCode = Coordination.Testing.RawProtocol.ErrorCode;

namespace Coordination.ZooKeeperFrontend.Tests.Memory;

/// <summary>What the writes of Orleans clients make a silo hold while a flush of its log hangs.</summary>
internal static class WriteHoldings
{
    private const int MaxCalls = 10_000;
    private const int MaxOperations = 200_000;
    private const int MaxCounterName = 240;
    private const int MaxUserName = 20_000;
    private const int BytesPerMulti = 20_000;

    public static Dictionary<string, Func<MemoryLoad, Task>> All { get; } = new()
    {
        ["waiting creates"] = CreateAsync,
        ["waiting multis"] = CommitAsync,
        ["waiting numbers"] = TakeNumbersAsync,
        ["waiting sessions"] = OpenAndAttachAsync,
        ["queued calls of a session"] = AttachOneSessionAsync,
    };

    private static async Task CreateAsync(MemoryLoad load)
    {
        var clients = await GrainHoldings.ConnectAllAsync(load);
        int count = load.Shape.CountToFill(MaxCalls);
        load.AtEnd(() => DeleteCreatedAsync(load, count));
        await HoldAsync(
            load, clients, count,
            (grains, index) => grains.GetGrain<IZnodeGrain>(load.PathOf(index)).CreateAsync(new ZnodeCreation(load.Value)));
    }

    // A create whose call has timed out may have been applied or not.
    private static async Task DeleteCreatedAsync(MemoryLoad load, int count)
    {
        foreach (byte[][] deletes in Enumerable.Range(0, count).Select(index => Frames.Delete(0, load.PathOf(index))).Chunk(500))
        {
            await load.Writer.SendAsync(deletes);
            for (int i = 0; i < deletes.Length; i++)
                Assert.True((await load.Writer.ReadReplyAsync()).Error is ErrorCode.Ok or ErrorCode.NoNode);
        }
    }

    private static async Task CommitAsync(MemoryLoad load)
    {
        var clients = await GrainHoldings.ConnectAllAsync(load);
        await load.Writer.CallAsync(Frames.Create(0, load.PathOf(0)));
        // Each has its own path and value, because Orleans sends an object only once in a message.
        var sets = Enumerable.Range(0, 1 + (BytesPerMulti / (load.Shape.Size + load.Shape.NameLength)))
            .Select(_ => ZnodeOperation.Set(load.PathOf(0), [.. load.Value])).ToArray();
        await HoldAsync(
            load, clients, load.Shape.CountToFill(MaxOperations) / sets.Length,
            (grains, _) => grains.GetGrain<IMultiGrain>(0).CommitAsync(sets));
    }

    // These calls have no value. They grow by the identity in their ticket instead.
    private static async Task TakeNumbersAsync(MemoryLoad load)
    {
        var clients = await GrainHoldings.ConnectAllAsync(load);
        var shape = load.Shape with
        {
            Size = Math.Min(load.Shape.Size, MaxUserName),
            NameLength = Math.Min(load.Shape.NameLength, MaxCounterName),
        };
        byte[] login = [.. Enumerable.Repeat((byte)'u', shape.Size), .. ":password"u8];
        var session = clients[0].GetGrain<ISessionGrain>(SessionIdOf(load, 0));
        var ticket = await session.OpenAsync(new SessionOpening(HeapSilo.SessionTimeout, Credentials: [new("digest", login)]));
        load.AtEnd(() => session.CloseAsync(ticket.AttachZxid));
        string counter = load.Root.PadRight(shape.NameLength, 'x');
        await HoldAsync(
            load, clients, shape.CountToFill(MaxCalls),
            (grains, _) => grains.GetGrain<ISequencerGrain>(0).TakeAsync(counter, 1, ticket));
    }

    // These calls grow by their password and by the client's name. Most attach a session that has expired, since an opening waits
    // for only ten seconds. The opened sessions expire.
    private static async Task OpenAndAttachAsync(MemoryLoad load)
    {
        var clients = await GrainHoldings.ConnectAllAsync(load);
        var opening = OpeningOf(load);
        byte[] password = new byte[16];
        await HoldAsync(load, clients, load.Shape.CountToFill(MaxCalls), (grains, index) =>
        {
            var session = grains.GetGrain<ISessionGrain>(SessionIdOf(load, index));
            return index % 7 == 0 ? (Task)session.OpenAsync(opening) : session.AttachAsync(password, opening);
        });
    }

    // Only the first call waits for the log. The others wait for that one.
    private static async Task AttachOneSessionAsync(MemoryLoad load)
    {
        var clients = await GrainHoldings.ConnectAllAsync(load);
        var opening = OpeningOf(load);
        await HoldAsync(
            load, clients, load.Shape.CountToFill(MaxCalls),
            (grains, _) => grains.GetGrain<ISessionGrain>(SessionIdOf(load, 0)).AttachAsync(new byte[16], opening));
    }

    private static SessionOpening OpeningOf(MemoryLoad load) =>
        new(TimeoutMilliseconds: 1, Credentials: [new("digest", [.. "user:"u8, .. load.Value])]) { ClientName = load.PathOf(0) };

    private static long SessionIdOf(MemoryLoad load, int index) => (load.Start * MaxCalls) + index;

    private static async Task HoldAsync(
        MemoryLoad load, List<IClusterClient> clients, int count, Func<IClusterClient, int, Task> write)
    {
        var calls = new List<Task>();
        await load.Silo.WaitUntilSteadyAsync();
        load.Silo.Disk.Hang(FileCalls.Flush, FaultInjection.Segments);
        var first = load.Writer.CallAsync(Frames.SetData(0, load.Root, null));
        load.AtEnd(async () =>
        {
            load.Silo.Disk.Heal();
            await first;
            await Record.ExceptionAsync(() => Task.WhenAll(calls));
            // A call times out if it has found no room, or the flush has hung for too long. A further one must succeed.
            foreach (var failed in calls.Where(static call => call.IsFaulted))
                Assert.IsType<TimeoutException>(failed.Exception!.InnerException);
            await write(clients[0], count);
        });
        await Wait.UntilAsync(() => load.Silo.Disk.Hits > 0);
        calls.AddRange(Enumerable.Range(0, count).Select(index => write(clients[index % clients.Count], index)));
        // The silo has received all writes when it answers these reads.
        await Task.WhenAll(clients.Select(grains => grains.GetGrain<IZnodeGrain>(load.Root).ExistsAsync()));
    }
}
