using Coordination.Engine;
using Coordination.Engine.Requests;
using Coordination.Server.Memory;
using Coordination.Server.Tests.Logs;
using Coordination.Server.Writing;
using Coordination.Storage;
using Microsoft.Extensions.Logging.Abstractions;

namespace Coordination.Server.Tests.Hosting;

/// <summary>A replica, its write pipeline and its commit loop on a log, without a checkpoint or grains.</summary>
internal sealed class WriterInProcess : IAsyncDisposable
{
    private readonly MeterFactory _meters = new();
    private int _lastCxid;

    public WriterInProcess(ILog log, int firstCxid = 1, TimeProvider? time = null)
    {
        Log = log;
        Replica = new Replica(Guid.NewGuid(), CoordinationState.Genesis(), default);
        // This heap permits 64 MB of writes in flight.
        Pipeline = Defaults.Pipeline(Replica, time ?? TimeProvider.System, limits: new MemoryLimits(Heap: 1280 << 20));
        Writer = Defaults.Writer(Pipeline, Replica, time ?? TimeProvider.System);
        Loop = new CommitLoop(
            log, new TestNotices(), Replica, Pipeline, new CommitMetrics(_meters), NullLogger<CommitLoop>.Instance);
        _lastCxid = firstCxid - 1;
    }

    public ILog Log { get; }

    public Replica Replica { get; }

    public WritePipeline Pipeline { get; }

    public SiloWriter Writer { get; }

    public CommitLoop Loop { get; }

    /// <summary>The completed writes in order.</summary>
    public List<RecordedWrite> Completed { get; } = [];

    public static WriterInProcess Start(ILog log, int firstCxid = 1)
    {
        var writer = new WriterInProcess(log, firstCxid);
        writer.Loop.Start();
        return writer;
    }

    public RecordedWrite Submit(WriteOperation operation) => Submit([operation])[0];

    public RecordedWrite[] Submit(params WriteOperation[] operations)
    {
        var writes = Array.ConvertAll(
            operations, operation => new RecordedWrite(operation, Interlocked.Increment(ref _lastCxid), Completed));
        Pipeline.Submit(writes);
        return writes;
    }

    public Task<WriteReply> WriteAsync(WriteOperation operation) => Wait.ForAsync(Submit(operation).Reply);

    /// <summary>Applies the rows of other writers.</summary>
    public async Task CatchUpAsync()
    {
        await foreach (var row in Log.ReadAsync(Replica.Tail, default))
            Pipeline.Applier.ApplyRow(row);
    }

    public async ValueTask DisposeAsync()
    {
        await Loop.DisposeAsync();
        Pipeline.Dispose();
        _meters.Dispose();
    }
}
