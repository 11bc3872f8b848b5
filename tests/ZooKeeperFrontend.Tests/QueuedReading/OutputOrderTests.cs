using System.Text;
using Coordination.Engine.Watches;
using Coordination.Protocol;
using Coordination.Server.Memory;
using Coordination.ZooKeeperFrontend.Connections;
using Coordination.ZooKeeperFrontend.Requests;
using ErrorCode = Coordination.Protocol.ErrorCode;
using JuteReader = Coordination.Protocol.JuteReader;

namespace Coordination.ZooKeeperFrontend.Tests.QueuedReading;

/// <summary>Connections that fall behind send the same frames as watchers that are notified at once.</summary>
public sealed class OutputOrderTests
{
    private const int ResponseXid = 1;

    private static readonly string[] s_paths = ["/", "/a", "/a/b", "/a/b/c", $"/a/{new string('x', 3000)}", "/d"];
    private static readonly Acl[] s_hidden = [];

    private readonly WatchTable _following = new();
    private readonly WatchTable _reference = new();
    private long _zxid;

    public static TheoryData<int> Seeds => [.. Enumerable.Range(1, 20)];

    [Theory]
    [MemberData(nameof(Seeds))]
    public void Frames_have_the_order_of_the_log_however_late_they_are_sent(int seed)
    {
        var random = new Random(seed);
        // Some seeds have enough watchers of a path for deferred events.
        var clients = Enumerable.Range(0, seed % 5 == 0 ? 600 : 4).Select(index => new Client(_following, index % 2 == 0)).ToList();
        foreach (var client in clients)
            Watch(client, WatchKind.Recursive, "/a");

        for (int step = 0; step < 1500; step++)
        {
            var client = clients[random.Next(4)];
            var kind = (WatchKind)random.Next(4);
            string path = s_paths[random.Next(s_paths.Length)];
            int choice = random.Next(100);
            if (choice < 50)
                Change(random, path);
            else if (choice < 70)
                Watch(client, kind, path);
            else if (choice < 80)
                Unwatch(client, kind, path);
            else if (choice < 80 + seed % 10)
                client.TakeChunk(random.Next(1, 10_000));
            else
                client.Respond(++_zxid);
        }

        foreach (var client in clients)
        {
            client.TakeAll();
            Assert.Equal(client.Reference.Frames, client.Sent);
        }
        Assert.Equal(0, _following.Events.Bytes);
    }

    [Fact]
    public void Backlog_of_many_watchers_is_stored_once_and_freed_with_the_last()
    {
        var clients = Enumerable.Range(0, 100).Select(_ => new Client(_following, seesAll: true)).ToList();
        clients.ForEach(client => Watch(client, WatchKind.Recursive, "/a"));

        for (int i = 0; i < 1000; i++)
            _following.DataChanged("/a/b"u8, ++_zxid, acl: null);

        long backlog = clients[0].Queue.MeasureBacklog();
        Assert.InRange(backlog, 1000, 200_000);
        Assert.All(clients, static client => Assert.Equal(1, client.Activations));
        clients[1..].ForEach(static client => client.TakeAll());
        Assert.Equal(backlog, _following.Events.Bytes);
        clients[0].Queue.Discard();
        Assert.Equal(0, _following.Events.Bytes);
    }

    [Fact]
    public void Path_of_many_watchers_counts_once_also_after_the_first_has_left()
    {
        byte[] path = Encoding.UTF8.GetBytes($"/{new string('x', 100_000)}");
        var clients = Enumerable.Range(0, 20).Select(_ => new Client(_following, seesAll: true)).ToList();
        clients.ForEach(client => _following.Add(WatchKind.Data, path, client));
        Assert.InRange(clients.Sum(static client => client.WatchedBytes), path.Length, path.Length + 2000);

        _following.RemoveAll(clients[0]);
        Assert.Equal(0, clients[0].WatchedBytes);
        Assert.InRange(clients.Sum(static client => client.WatchedBytes), path.Length, path.Length + 2000);

        _following.DataChanged(path, ++_zxid, acl: null);
        Assert.Equal(0, clients.Sum(static client => client.WatchedBytes));
        Assert.InRange(_following.Events.Bytes, path.Length, path.Length + 2000);
    }

    private void Watch(Client client, WatchKind kind, string path)
    {
        _following.Add(kind, Encoding.UTF8.GetBytes(path), client);
        _reference.Add(kind, Encoding.UTF8.GetBytes(path), client.Reference);
        client.Respond(++_zxid);
    }

    private void Unwatch(Client client, WatchKind kind, string path)
    {
        _following.Remove(kind, Encoding.UTF8.GetBytes(path), client);
        _reference.Remove(kind, Encoding.UTF8.GetBytes(path), client.Reference);
        client.Respond(++_zxid);
    }

    private void Change(Random random, string text)
    {
        byte[] path = Encoding.UTF8.GetBytes(text);
        int kind = text == "/" ? 0 : random.Next(3);
        var acl = random.Next(4) == 0 ? s_hidden : null;
        _zxid++;
        foreach (var table in (WatchTable[])[_following, _reference])
        {
            if (kind == 0)
                table.DataChanged(path, _zxid, acl);
            else if (kind == 1)
                table.Created(path, _zxid, acl, parentAcl: null);
            else
                table.Deleted(path, _zxid, acl, parentAcl: null);
            while (!table.TryDispatchDeferred(100))
                continue;
        }
    }

    private sealed class ReferenceWatcher(bool seesAll) : Watcher
    {
        public List<(int Xid, long Zxid, int Length)> Frames { get; } = [];

        public override bool MayRead(ReadOnlySpan<Acl> acl) => seesAll;

        public override void Notify(in WatchEvent watchEvent) =>
            Frames.Add((ReservedXid.Notification, watchEvent.Zxid, ResponseFrame.LengthOf(watchEvent) - sizeof(int)));
    }

    private sealed class Client(WatchTable table, bool seesAll) : Watcher
    {
        public OutputQueue Queue { get; } = new(table.Events, new RetainedValues());

        public ReferenceWatcher Reference { get; } = new(seesAll);

        public List<(int Xid, long Zxid, int Length)> Sent { get; } = [];

        public int Activations { get; private set; }

        public override bool MayRead(ReadOnlySpan<Acl> acl) => seesAll;

        public override void Notify(in WatchEvent watchEvent) => Queue.Events.Add(watchEvent.Shared!);

        public override bool TryFollow(EventFeed.Cursor cursor)
        {
            Activations++;
            Queue.Events.Add(cursor);
            return true;
        }

        public void Respond(long zxid)
        {
            Queue.BeginFrames();
            ResponseFrame.Write(Queue.Buffer, ResponseXid, zxid, ErrorCode.Ok);
            Queue.EndFrame();
            Reference.Frames.Add((ResponseXid, zxid, ReplyHeader.EncodedLength));
        }

        public void TakeAll()
        {
            while (!Queue.IsEmpty)
                TakeChunk(OutputQueue.ChunkBytes);
        }

        public void TakeChunk(int bytes)
        {
            var chunk = new JuteBuffer();
            Queue.Take(ref chunk, bytes);
            var frames = new JuteReader(chunk.WrittenSpan);
            while (frames.Remaining > 0)
            {
                var frame = new JuteReader(frames.ReadBuffer(out _));
                int length = frame.Remaining;
                Sent.Add((frame.ReadInt(), frame.ReadLong(), length));
            }
            chunk.Dispose();
        }
    }
}
