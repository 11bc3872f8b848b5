using Coordination.Engine;
using Coordination.Engine.Checkpoint;
using Coordination.Engine.Log;
using Coordination.Engine.Requests;
using Coordination.Protocol;
using Coordination.Server.Checkpoints;
using Coordination.Server.Tests.Hosting;
using Coordination.Server.Tests.Logs;
using Coordination.Server.Writing;

namespace Coordination.Server.Tests.Replicas.Checkpoints;

/// <summary>A silo whose checkpoint is tested, and writes to it.</summary>
public abstract class CheckpointTest : IAsyncLifetime
{
    private protected const int RowBytes = 1000;

    /// <summary>Advances and trims after every write.</summary>
    private protected static readonly CheckpointOptions _eager = new()
    {
        PollInterval = TimeSpan.FromMilliseconds(2),
        MaxLagBytes = 1,
        MaxAge = TimeSpan.Zero,
        LogRetention = 0,
        TrimPause = TimeSpan.Zero,
    };

    private protected readonly TempFolder _folder = new();
    private protected FaultyLog _log = null!;
    private protected SiloInProcess _silo = null!;
    private long _lastSession = 100;

    public async ValueTask InitializeAsync() => await StartAsync(null);

    public async ValueTask DisposeAsync()
    {
        await _silo.DisposeAsync();
        _folder.Dispose();
    }

    private protected string Describe() => _silo.Replica.State.Describe("c");

    private protected async Task<string> DescribeCheckpointAsync()
    {
        var state = new CoordinationState();
        var loader = new StateLoader(state);
        loader.Complete(await _silo.Checkpoint.LoadAsync(loader, default));
        return state.Describe("c");
    }

    private protected Task CheckpointedAsync() => Wait.UntilAsync(
        () => _silo.Checkpoint.ReadStateAsync(default).AsTask().Result.Position == TailPosition(),
        "the checkpoint has caught up");

    private protected Task TrimmedAsync() =>
        Wait.UntilAsync(() => FirstPosition() == TailPosition(), "the log is trimmed to its last row");

    // Of the log, because the replica updates its tail after it has sent the responses.
    private protected long TailPosition() => _silo.Log.ReadTailAsync(default).AsTask().Result.Position;

    private protected long FirstPosition() => _silo.Log.ReadFirstPositionAsync(default).AsTask().Result;

    private protected async Task SetAsync(int rows)
    {
        byte[] data = new byte[RowBytes];
        for (int i = 0; i < rows; i++)
            await _silo.Znode("/").SetAsync(data);
    }

    private protected async Task ChurnAsync(TimeSpan duration)
    {
        using var time = new CancellationTokenSource(duration);
        await Task.WhenAll(Enumerable.Range(0, 4).Select(writer => Task.Run(async () =>
        {
            var random = new Random(writer);
            var ticket = await _silo.OpenSessionAsync(Interlocked.Increment(ref _lastSession));
            var caller = new Caller(ticket.SessionId, ticket.AttachZxid, []);
            for (int i = 0; !time.IsCancellationRequested; i++)
            {
                string path = $"/n{random.Next(20)}";
                WriteOperation operation = random.Next(9) switch
                {
                    0 => Writes.Create(path, $"{i}"),
                    1 => Writes.Delete(path),
                    2 => Writes.Create($"{path}/child-", mode: CreateMode.PersistentSequential),
                    3 => Writes.Create($"/e{writer}-", mode: CreateMode.EphemeralSequential),
                    4 => Writes.Take("c", random.Next(1, 9)),
                    5 => new SetAclOperation(Writes.Utf8(path), [Acl.ReadOnly, Acl.Open], -1),
                    6 => Writes.Multi(Writes.Create(path), Writes.Set(path, "m"), Writes.Create(path + "/m")),
                    _ => Writes.Set(path, new string('x', random.Next(300))),
                };
                var reply = random.Next(2) == 0 || operation is TakeNumbersOperation
                    ? await _silo.Writer.WriteAsync(caller, operation)
                    : await NumberedAsync(caller, i + 1, Math.Max(1, i - random.Next(30)), operation);
                Assert.NotEqual(ErrorCode.SystemError, reply.Error);
            }
            if (writer == 0)
                await _silo.Session(ticket.SessionId).CloseAsync(ticket.AttachZxid);
        })));
    }

    private protected async Task<WriteReply> NumberedAsync(Caller caller, long number, long firstOpen, WriteOperation operation)
    {
        var write = new RecordedWrite(operation, 0, [], caller) { Once = new OnceNumber(number, firstOpen) };
        _silo.Pipeline.Submit([write]);
        return await Wait.ForAsync(write.Reply);
    }

    private async Task StartAsync(CheckpointOptions? pace) => _silo = await SiloInProcess.StartAsync(
        _folder.Path, new SiloSettings { CheckpointOptions = pace, WrapLog = log => _log = new FaultyLog(log) });

    private protected async Task RestartAsync(CheckpointOptions? pace)
    {
        await _silo.DisposeAsync();
        await StartAsync(pace);
    }
}
