using Coordination.Engine;
using Coordination.Engine.Log;
using Coordination.Engine.Requests;
using Coordination.Protocol;
using Coordination.Server.Tests.Hosting;
using Coordination.Server.Tests.Logs;
using Coordination.Server.Writing;
using Coordination.Storage;

namespace Coordination.Server.Tests.Replicas.Writing;

/// <summary>Requests that must not stop a silo that validates its own writes.</summary>
public sealed class ValidationFailureTests : IDisposable
{
    private const int Ephemerals = 70;

    private readonly RecordingLogger<WritePipeline> _logger = new();
    private readonly List<RecordedWrite> _completed = [];
    private readonly List<LogRow> _rows = [];
    private Replica _replica = new(Guid.NewGuid(), CoordinationState.Genesis(), default);
    private WritePipeline _pipeline;

    public ValidationFailureTests() => _pipeline = Defaults.Pipeline(_replica, TimeProvider.System, logger: _logger);

    public void Dispose() => _pipeline.Dispose();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Exception_in_validation_rejects_only_its_request(bool isValidatedAgain)
    {
        // It throws after it has recorded its first create.
        var failing = Writes.Multi(Writes.Create("/b"), new CreateOperation(Writes.Utf8("/c"), null, null!, 0, false));
        var first = Submit(Writes.Create("/a"));
        var taken = Take(fullLength: 0);
        var later = Submit(Writes.Create("/a/1"), failing, Writes.Create("/a"), Writes.Create("/b"), failing, Writes.Delete("/b"));
        if (isValidatedAgain)
            _pipeline.Batches.Revalidate(taken);
        else
            taken.ForEach(Commit);
        CommitAll();

        Assert.Equal([.. first, .. later], _completed);
        Assert.Equal(
            [
                ErrorCode.Ok, ErrorCode.Ok, ErrorCode.SystemError, ErrorCode.NodeExists, ErrorCode.Ok, ErrorCode.NodeExists,
                ErrorCode.Ok,
            ],
            await ErrorsAsync());
        Submit(failing);
        CommitAll();
        Submit(Writes.Create("/b"));
        CommitAll();
        Assert.Equal([ErrorCode.SystemError, ErrorCode.Ok], (await ErrorsAsync()).TakeLast(2));
        Assert.Equal(
            isValidatedAgain ? 3 : 2,
            _logger.Lines.Count(static line => line.StartsWith("Error: Validation", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task Session_of_an_earlier_version_is_closed_whatever_its_size()
    {
        OpenOversizedSession();
        Submit(new CloseSessionOperation(1, null), Writes.Create("/after"));
        _pipeline.Batches.Revalidate([]);
        CommitAll();
        Assert.Equal([ErrorCode.Ok, ErrorCode.Ok, ErrorCode.Ok], await ErrorsAsync());
        Assert.Empty(_replica.State.Sessions);
        Assert.Equal(0, _replica.State.EphemeralCount);
    }

    [Trait("Length", "long")]
    [Fact]
    public async Task Oversized_session_is_closed_after_a_crash_between_its_entries()
    {
        OpenOversizedSession();
        var close = Submit(new CloseSessionOperation(1, null))[0];
        Take(fullLength: 0).ForEach(Commit);
        Assert.False(close.Reply.IsCompleted);

        // The next start has only the committed rows.
        _pipeline.Dispose();
        _replica = new Replica(Guid.NewGuid(), CoordinationState.Genesis(), default);
        _pipeline = Defaults.Pipeline(_replica, TimeProvider.System, logger: _logger);
        _rows.ForEach(row => _pipeline.Applier.ApplyRow(row));
        _pipeline.Batches.Revalidate([]);
        Assert.Equal([1], _replica.State.Sessions.Keys);
        Assert.InRange(_replica.State.EphemeralCount, 1, Ephemerals - 1);

        var expiry = Submit(new CloseSessionOperation(1, _replica.State.Sessions[1].AttachZxid))[0];
        CommitAll();
        Assert.Equal(ErrorCode.Ok, (await expiry.Reply).Error);
        Assert.Empty(_replica.State.Sessions);
        Assert.Equal(CoordinationState.Genesis().Tree.Count, _replica.State.Tree.Count);
    }

    private void OpenOversizedSession()
    {
        Submit(new OpenSessionOperation(1, [], 1000, Guid.Empty));
        CommitAll();
        for (int i = 0; i < Ephemerals; i++)
        {
            using var batch = new BatchWriter();
            long zxid = _replica.LastZxid + 1;
            batch.BeginEntry(new EntryHeader(zxid, 0, 1, i));
            batch.WriteCreate(Writes.Utf8($"/{i}".PadRight(1 << 20, 'x')), null, [], owner: 1, i + 2);
            batch.EndEntry(zxid);
            _pipeline.Applier.ApplyRow(Append(zxid, zxid, batch));
        }
        _pipeline.Batches.Revalidate([]);
    }

    private LogRow Append(long firstZxid, long lastZxid, BatchWriter batch)
    {
        _rows.Add(_replica.Tail.Next(firstZxid, lastZxid, batch.Body.ToArray()));
        return _rows[^1];
    }

    private RecordedWrite[] Submit(params WriteOperation[] operations)
    {
        var writes = Array.ConvertAll(operations, operation => new RecordedWrite(operation, 1, _completed));
        _pipeline.Submit(writes);
        return writes;
    }

    private void CommitAll()
    {
        while (_pipeline.Batches.HasWork)
            Take(int.MaxValue).ForEach(Commit);
        Assert.Equal(0, _pipeline.RequestsInFlight);
    }

    private List<PipelineBatch> Take(int fullLength)
    {
        List<PipelineBatch> taken = [];
        Assert.True(_pipeline.Batches.TryTake(taken, fullLength));
        return taken;
    }

    private void Commit(PipelineBatch batch)
    {
        var writer = batch.Writer;
        Assert.InRange(writer.Length, 1, LogRow.MaxBodyLength);
        _pipeline.Applier.ApplyBatch(batch, writer.Count == 0 ? null : Append(writer.FirstZxid, writer.LastZxid, writer));
    }

    private async Task<IEnumerable<ErrorCode>> ErrorsAsync() =>
        (await Task.WhenAll(_completed.Select(static write => write.Reply))).Select(static reply => reply.Error);
}
