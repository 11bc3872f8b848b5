using Coordination.Engine;
using Coordination.Engine.Log;
using Coordination.Engine.Requests;
using Coordination.Protocol;
using Coordination.Server.Tests.Hosting;
using Coordination.Server.Tests.Logs;
using Coordination.Storage.Tests;

namespace Coordination.Server.Tests.Replicas.Writing;

/// <summary>Two silos that write to one log without an append lock.</summary>
public sealed class TwoWritersTests
{
    private const int SecondFirstCxid = 1_000_000_000;
    private const int SharedPaths = 12;

    private static readonly TimeSpan _duration = TimeSpan.FromSeconds(3);

    [Trait("Length", "long")]
    [Fact]
    public async Task Two_writers_share_one_consistent_log()
    {
        using var folder = new TempFolder();
        await using var log = TestLog.Create(folder.Combine("log.db"));
        await using var first = WriterInProcess.Start(log);
        await using var second = WriterInProcess.Start(log, SecondFirstCxid);
        Assert.Equal(ErrorCode.Ok, (await first.WriteAsync(Writes.Create("/counter"))).Error);
        Assert.Equal(ErrorCode.NodeExists, (await second.WriteAsync(Writes.Create("/counter"))).Error);

        WriterInProcess[] writers = [first, second];
        // Both must write; otherwise the test proves nothing.
        for (int round = 0; CountTurns(await log.ReadEntriesAsync()) <= 4; round++)
        {
            Assert.True(round < 10, "they do not take turns");
            using var time = new CancellationTokenSource(_duration);
            await Task.WhenAll(writers.SelectMany((writer, which) => Enumerable.Range(0, 4).Select(
                part => Task.Run(() => WriteAsync(writer, $"{which}-{part}-{round}", time.Token)))));
        }
        foreach (var writer in writers)
            await Wait.ForAsync(writer.Loop.StopAsync(default));

        var entries = await log.ReadEntriesAsync();
        AssertOneOrder(entries);
        AssertNothingIsLostOrDoubled(entries, writers);
        AssertNumbersAreGivenOutOnce(writers);
        AssertRejectionsAreCorrect(entries, writers);
        string truth = (await log.FoldAsync()).Describe("numbers");
        foreach (var writer in writers)
        {
            await writer.CatchUpAsync();
            Assert.Equal(truth, writer.Replica.State.Describe("numbers"));
        }
        Assert.Equal(2, first.Replica.State.Epoch);
    }

    private static int CountTurns(List<(long Position, LogEntry Entry)> entries)
    {
        bool[] isFirsts = [.. entries.Where(entry => entry.Entry.Change.Kind != EntryKind.Epoch)
            .Select(entry => entry.Entry.Header.Cxid < SecondFirstCxid)];
        return isFirsts.Zip(isFirsts.Skip(1)).Count(pair => pair.First != pair.Second);
    }

    private static async Task WriteAsync(WriterInProcess writer, string own, CancellationToken cancellationToken)
    {
        var random = new Random(own.GetHashCode());
        int version = 0;
        for (int i = 0; !cancellationToken.IsCancellationRequested; i++)
        {
            var batch = new WriteOperation[random.Next(1, 9)];
            for (int j = 0; j < batch.Length; j++)
            {
                string shared = $"/shared-{random.Next(SharedPaths)}";
                batch[j] = random.Next(6) switch
                {
                    0 => Writes.Create($"/own-{own}-{i}-{j}", own),
                    1 => Writes.Create(shared, own),
                    2 => Writes.Delete(shared),
                    3 => Writes.Set("/counter", own, version),
                    4 => Writes.Take("numbers", random.Next(1, 6)),
                    _ => Writes.Multi(Writes.Check("/counter", version), Writes.Create(shared), Writes.Set(shared, own)),
                };
            }
            var writes = writer.Submit(batch);
            if (random.Next(4) != 0)
                continue;
            var replies = await Wait.ForAsync(Task.WhenAll(writes.Select(write => write.Reply)));
            version = replies.Where(reply => reply.Path == "/counter")
                .Select(reply => reply.Stat.Version).DefaultIfEmpty(version + random.Next(2)).Max();
        }
    }

    private static void AssertOneOrder(List<(long Position, LogEntry Entry)> entries)
    {
        Assert.Equal(entries.OrderBy(entry => entry.Position), entries);
        Assert.Equal(
            entries.Select(entry => entry.Entry.Header.Zxid).Distinct().Order(),
            entries.Select(entry => entry.Entry.Header.Zxid));
    }

    private static void AssertNothingIsLostOrDoubled(
        List<(long Position, LogEntry Entry)> entries, WriterInProcess[] writers)
    {
        var succeeded = new Dictionary<long, int>();
        foreach (var writer in writers)
        {
            // Each is completed once, in the order of submission.
            Assert.Equal(0, writer.Pipeline.RequestsInFlight);
            Assert.Equal(writer.Completed.Count, writer.Completed.Distinct().Count());
            foreach (var write in writer.Completed.Where(write => write.Reply.Result.Error == ErrorCode.Ok))
                succeeded.Add(write.Reply.Result.Zxid, write.Cxid!.Value);
        }
        var logged = entries.Where(entry => entry.Entry.Change.Kind != EntryKind.Epoch)
            .ToDictionary(entry => entry.Entry.Header.Zxid, entry => entry.Entry.Header.Cxid);
        Assert.Equal(logged.OrderBy(entry => entry.Key), succeeded.OrderBy(entry => entry.Key));
        Assert.Contains(logged.Values, cxid => cxid < SecondFirstCxid);
        Assert.Contains(logged.Values, cxid => cxid >= SecondFirstCxid);
    }

    private static void AssertNumbersAreGivenOutOnce(WriterInProcess[] writers)
    {
        long next = 0;
        foreach (var write in writers.SelectMany(writer => writer.Completed)
            .Where(write => write.Operation is TakeNumbersOperation && write.Reply.Result.Error == ErrorCode.Ok)
            .OrderBy(write => write.Reply.Result.FirstNumber))
        {
            Assert.Equal(next, write.Reply.Result.FirstNumber);
            next += ((TakeNumbersOperation)write.Operation).Count;
        }
    }

    // An error must be correct as of the zxid that it states.
    private static void AssertRejectionsAreCorrect(
        List<(long Position, LogEntry Entry)> entries, WriterInProcess[] writers)
    {
        var refusals = writers.SelectMany(writer => writer.Completed)
            // Requests that did not get the lock of the file in time were not validated.
            .Where(write => write.Reply.Result.Error is not (ErrorCode.Ok or ErrorCode.SystemError))
            .OrderBy(write => write.Reply.Result.Zxid).ToList();
        Assert.NotEmpty(refusals);
        var state = CoordinationState.Genesis();
        var results = new List<ChangeResult>();
        int next = 0;
        foreach (var refusal in refusals)
        {
            var reply = refusal.Reply.Result;
            while (next < entries.Count && entries[next].Entry.Header.Zxid <= reply.Zxid)
                state.Apply(entries[next++].Entry, results);
            Assert.Equal(reply.Zxid, state.LastZxid);
            Assert.Equal(ErrorOf(refusal.Operation, state), reply.Error);
        }
    }

    private static ErrorCode ErrorOf(WriteOperation operation, CoordinationState state) => operation switch
    {
        CreateOperation create => state.Tree.Find(create.Path) is null ? ErrorCode.Ok : ErrorCode.NodeExists,
        DeleteOperation delete => state.Tree.Find(delete.Path) is null ? ErrorCode.NoNode : ErrorCode.Ok,
        SetDataOperation set => VersionError(set.Path, set.Version, state),
        MultiOperation { Operations: [CheckOperation check, CreateOperation create, ..] } =>
            VersionError(check.Path, check.Version, state) is var error and not ErrorCode.Ok ? error : ErrorOf(create, state),
        _ => ErrorCode.Ok,
    };

    private static ErrorCode VersionError(byte[] path, int version, CoordinationState state) =>
        version == -1 || state.Tree.Find(path)!.Stat.Version == version ? ErrorCode.Ok : ErrorCode.BadVersion;
}
