using System.Globalization;
using System.Text;
using Coordination.Engine.ChangeStreams;
using Coordination.Engine.Log;
using Coordination.Engine.Tree;
using Coordination.Testing.States;

namespace Coordination.Engine.Tests.Properties;

/// <summary>Subscribers and <see cref="UpdateReplay"/> give the same updates for random histories.</summary>
public sealed class UpdateProperties(ITestOutputHelper output)
{
    private static readonly (string Path, bool IsRecursive)[] s_subscriptions =
        [("/", true), ("/", false), ("/a", true), ("/a", false), ("/a/a", true), ("/b/b", false), ("/missing", true)];

    [Trait("Length", "long")]
    [Fact]
    public void Replay_finds_the_updates_that_subscribers_received() =>
        PropertyRun.ForAll(output, 150, 300, Histories.All, CheckReplay);

    private static void CheckReplay(Step[] history)
    {
        using var silo = new WritingSilo(batches: true, reusesValidator: true);
        silo.Execute(history);
        foreach (var (path, isRecursive) in s_subscriptions)
        {
            byte[] top = Encoding.UTF8.GetBytes(path);
            var received = Subscribe(silo.Log, top, isRecursive, new Random(history.Length));
            var replayed = Replay(silo.Log, top, isRecursive, 0, 0);
            Assert.Equal(received.Select(Describe), replayed.Select(Describe));
            CheckPart(silo.Log, received, top, isRecursive, new Random(history.Length));
        }
    }

    // A replay from any row and any zxid gives the same updates, except that some of their data may be unknown.
    private static void CheckPart(
        List<byte[]> log, List<ZnodeUpdate> received, byte[] top, bool isRecursive, Random random)
    {
        int firstRow = random.Next(log.Count);
        long after = FirstZxid(log[firstRow]) - 1;
        if (random.Next(2) != 0 && received.Count > 0)
            after = Math.Max(after, received[random.Next(received.Count)].Zxid);
        var expected = received.Where(update => update.Zxid > after).ToArray();
        var replayed = Replay(log, top, isRecursive, firstRow, after);
        Assert.Equal(expected.Select(Name), replayed.Select(Name));
        foreach (var (whole, part) in expected.Zip(replayed))
        {
            if (part.Data.IsKnown)
                Assert.Equal(Text(whole.Data), Text(part.Data));
            if (part.Previous.IsKnown)
                Assert.Equal(Text(whole.Previous), Text(part.Previous));
            if (part.Stat is not null)
                Assert.Equal(whole.Stat, part.Stat);
            if (part.Acl is not null)
                Assert.Equal(whole.Acl, part.Acl);
        }
    }

    private static List<ZnodeUpdate> Subscribe(List<byte[]> log, byte[] top, bool isRecursive, Random random)
    {
        var state = CheckpointRows.Genesis().Load();
        var subscriber = new TestSubscriber();
        var scope = isRecursive ? UpdateScope.Tree : UpdateScope.Znode;
        state.UpdateSubscribers.Add(top, scope, subscriber);
        var results = new List<ChangeResult>();
        foreach (byte[] body in log)
        {
            var reader = new BatchReader(body);
            while (reader.TryRead(out var entry))
            {
                if (entry.Change.Kind is EntryKind.Multi or EntryKind.CloseSession && random.Next(2) == 0)
                    ApplyIncrementally(state, subscriber, entry, results);
                else
                    state.Apply(entry, results);
                Assert.All(subscriber.Received.Skip(subscriber.Checked), update => Assert.Equal(entry.Header.Zxid, update.Zxid));
                subscriber.Checked = subscriber.Received.Count;
            }
        }
        state.UpdateSubscribers.Remove(top, scope, subscriber);
        Assert.Equal((0, 0), (state.UpdateSubscribers.Count, state.Watches.Events.Bytes));
        return subscriber.Received;
    }

    private static void ApplyIncrementally(
        CoordinationState state, TestSubscriber subscriber, in LogEntry entry, List<ChangeResult> results)
    {
        int received = subscriber.Received.Count;
        var apply = state.BeginIncremental(entry, results);
        while (!apply.TryComplete(1))
            Assert.Equal(received, subscriber.Received.Count);
        apply.End();
    }

    private static List<ZnodeUpdate> Replay(List<byte[]> log, byte[] top, bool isRecursive, int firstRow, long after)
    {
        var replay = new UpdateReplay(top, isRecursive);
        var replayed = new List<ZnodeUpdate>();
        foreach (byte[] body in log.Skip(firstRow))
            replayed.AddRange(replay.Read(body, after, long.MaxValue));
        return replayed;
    }

    private static long FirstZxid(byte[] body)
    {
        var reader = new BatchReader(body);
        Assert.True(reader.TryRead(out var entry));
        return entry.Header.Zxid;
    }

    // The log does not contain the creation of the first znodes, so their updates may have unknown data.
    private static string Describe(ZnodeUpdate update) =>
        update.Path is [(byte)'/'] || update.Path.AsSpan().StartsWith("/zookeeper"u8)
        ? Name(update)
        : $"{Name(update)} {Text(update.Data)} {Text(update.Previous)} {update.Stat} "
            + Convert.ToHexString(AclTable.Encode(update.Acl!));

    private static string Name(ZnodeUpdate update) => string.Create(
        CultureInfo.InvariantCulture, $"{update.Kind} {Encoding.UTF8.GetString(update.Path)} {update.Zxid} {update.Time}");

    private static string Text(KnownData data) =>
        !data.IsKnown ? "unknown" : data.Bytes is { } bytes ? Convert.ToHexString(bytes.Span) : "null";

    private sealed class TestSubscriber : UpdateSubscriber
    {
        public List<ZnodeUpdate> Received { get; } = [];

        public int Checked { get; set; }

        public override void Miss(long zxid, long place) => Assert.Fail($"the entry {zxid} was missed");

        public override void Take(UpdateBatch batch, long place)
        {
            // Copied now, so that the test detects if the data changes later.
            for (int i = 0; i < batch.Count; i++)
                Received.Add(batch[i] with { Data = Copy(batch[i].Data), Previous = Copy(batch[i].Previous) });
        }

        private static KnownData Copy(KnownData data) => data.Bytes is { } bytes ? data with { Bytes = bytes.ToArray() } : data;
    }
}
