using System.Text;
using Coordination.Cluster.Tests.Histories.Logs;
using Coordination.Cluster.Tests.Histories.Promises;
using Coordination.Cluster.Tests.Histories.Recording;
using Coordination.Engine.Log;
using WatchEventType = Coordination.Protocol.WatchEventType;

namespace Coordination.Cluster.Tests.Histories.Handwritten;

/// <summary>The promises to Orleans clients, with a log that sets one znode to a, b and c at the zxids 1 to 3.</summary>
public sealed class GrainPromiseTests
{
    private static readonly string s_key = GrainHistory.Keys[0];

    // A negative zxid is an event of the type None.
    [Theory]
    [InlineData(true, true, 1, 2, 3)]
    [InlineData(true, false, 1, 3)]
    [InlineData(true, false, 2, 1, 3)]
    [InlineData(true, false, 1, 2, 2, 3)]
    [InlineData(true, false, 1, -2, 3)]
    [InlineData(false, true, 1, -2, 3)]
    [InlineData(false, false, -1, 3)]
    [InlineData(false, false, 2, 1, 3)]
    public void Events_are_checked(bool isOrdered, bool isValid, params int[] zxids)
    {
        var client = new GrainHistory("g", isOrdered) { End = 3 };
        foreach (int zxid in zxids)
            client.Events.Enqueue(new(zxid < 0 ? WatchEventType.None : WatchEventType.NodeDataChanged, s_key, Math.Abs(zxid)));

        Assert.Equal(isValid, !new SubscribersMissNothingSilently().FindViolations(RunOf(client)).Any());
    }

    [Fact]
    public void Writes_and_reads_are_checked()
    {
        Assert.True(IsValid(true, [Write("a", 1), Write("c", 3)], new GrainRead(s_key, "b", 2, 1)));
        Assert.True(IsValid(false, [Write("a", null), Write("lost", null)]));
        Assert.False(IsValid(true, [Write("a", null)]));
        Assert.False(IsValid(false, [Write("lost", 2)]));
        Assert.False(IsValid(false, [Write("a", null) with { IsRejected = true }]));
        Assert.False(IsValid(false, [Write("a", 1) with { Paths = GrainHistory.Keys }]));
        Assert.False(IsValid(true, [Write("b", 2), Write("a", 1)]));
        Assert.False(IsValid(true, [Write("a", 1) with { FencingToken = 9 }, Write("b", 2) with { FencingToken = 8 }]));
        Assert.False(IsValid(false, [], new GrainRead(s_key, "a", 2, 0)));
        Assert.False(IsValid(false, [], new GrainRead(s_key, "a", 1, 2)));

        static GrainWrite Write(string mark, long? zxid) => new(mark, [s_key]) { Zxid = zxid };

        static bool IsValid(bool isOrdered, GrainWrite[] writes, params GrainRead[] reads)
        {
            var client = new GrainHistory("g", isOrdered);
            client.Writes.AddRange(writes);
            client.Reads.AddRange(reads);
            return !new GrainCallsMatchTheLog().FindViolations(RunOf(client)).Any();
        }
    }

    private static RunHistory RunOf(GrainHistory client)
    {
        using var batch = new BatchWriter();
        for (int zxid = 1; zxid <= 3; zxid++)
        {
            batch.BeginEntry(new EntryHeader(zxid, 0, 0, 0));
            batch.WriteSetData(Encoding.UTF8.GetBytes(s_key), [(byte)('a' + zxid - 1)], zxid);
            batch.EndEntry(zxid);
        }
        var reader = new BatchReader(batch.Body.ToArray());
        var entries = new List<LogEntry>();
        while (reader.TryRead(out var entry))
            entries.Add(entry);
        return new RunHistory { GrainClients = { client }, Log = new CommittedLog(entries) };
    }
}
