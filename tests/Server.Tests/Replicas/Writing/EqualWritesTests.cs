using Coordination.Engine.Requests;
using Coordination.Protocol;
using Coordination.Server.Tests.Hosting;
using Coordination.Server.Writing;
using Coordination.Storage;
using Coordination.Storage.Tests;

namespace Coordination.Server.Tests.Replicas.Writing;

/// <summary>Two silos validate the same write after the same row, in the same millisecond.</summary>
public sealed class EqualWritesTests : IAsyncLifetime
{
    private static readonly Guid s_gateway = Guid.NewGuid();

    private readonly TempFolder _folder = new();
    private readonly List<WriterInProcess> _silos = [];
    private ILog _log = null!;

    public async ValueTask InitializeAsync()
    {
        var time = new ManualTimeProvider();
        _log = TestLog.Create(_folder.Combine("log.db"));
        for (int i = 0; i < 2; i++)
        {
            _silos.Add(new WriterInProcess(_log, time: time));
            _silos[i].Loop.Start();
            // The first row of a silo begins an epoch, which names the silo.
            await _silos[i].WriteAsync(Writes.Create($"/first{i}"));
        }
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var silo in _silos)
            await silo.DisposeAsync();
        await _log.DisposeAsync();
        _folder.Dispose();
    }

    [Fact]
    public async Task Numbers_are_issued_once()
    {
        var replies = await WriteAtBothAsync(Caller.Service, Writes.Take("orders", 1));
        Assert.Equal([0L, 1L], replies.Select(static reply => reply.FirstNumber));
    }

    [Fact]
    public async Task Only_one_set_with_a_version_succeeds()
    {
        var replies = await WriteAtBothAsync(Caller.Service, Writes.Set("/first0", "mine", version: 0));
        Assert.Equal([ErrorCode.Ok, ErrorCode.BadVersion], replies.Select(static reply => reply.Error));
    }

    [Fact]
    public async Task Sequential_creates_of_one_session_through_grains_get_different_names()
    {
        var opened = await _silos[1].WriteAsync(new OpenSessionOperation(7, new byte[16], 10_000, s_gateway));
        var replies = await WriteAtBothAsync(
            new Caller(7, opened.Zxid, []), Writes.Create("/first0/n-", mode: CreateMode.PersistentSequential));
        Assert.Equal(["/first0/n-0000000000", "/first0/n-0000000001"], replies.Select(static reply => reply.Path));
    }

    private async Task<WriteReply[]> WriteAtBothAsync(Caller caller, WriteOperation operation)
    {
        // A rejected write makes the first silo read the rows of the second. Neither silo reads the log without a write.
        await _silos[0].WriteAsync(Writes.Create("/first1"));
        Assert.Equal(_silos[1].Replica.LastZxid, _silos[0].Replica.LastZxid);
        return
        [
            await Wait.ForAsync(_silos[0].Writer.WriteAsync(caller, operation)),
            await Wait.ForAsync(_silos[1].Writer.WriteAsync(caller, operation)),
        ];
    }
}
