using Coordination.ZooKeeperFrontend.Tests.Wire;

namespace Coordination.ZooKeeperFrontend.Tests.QueuedReading;

/// <summary>Encodes further requests, and decodes responses.</summary>
internal static class ReadFrames
{
    public static byte[] OfPath(int xid, OperationCode operation, string path) =>
        Frames.Request(xid, operation, writer => writer.WriteString(path));

    public static byte[] GetChildren2(int xid, string path, bool watch = false) =>
        Frames.Request(xid, OperationCode.GetChildren2, writer =>
        {
            writer.WriteString(path);
            writer.WriteBool(watch);
        });

    public static byte[] CheckWatches(int xid, string path, WatcherType type) =>
        Frames.Request(xid, OperationCode.CheckWatches, writer =>
        {
            writer.WriteString(path);
            writer.WriteInt((int)type);
        });

    /// <summary>A multiRead of the data of znodes, and then the children of others.</summary>
    public static byte[] MultiRead(int xid, string[] data, params string[] children) => Frames.Multi(
        xid, OperationCode.MultiRead, (data, MultiPart.GetData),
        (children, MultiPart.GetData with { Operation = OperationCode.GetChildren }));

    /// <summary>Sets an ACL that allows everything, except perhaps reading.</summary>
    /// <param name="xid">The request's number.</param>
    /// <param name="path">The znode.</param>
    /// <param name="isReadable">Whether it allows reading.</param>
    /// <param name="entries">Its length. All entries but the first are for other users.</param>
    public static byte[] SetAcl(int xid, string path, bool isReadable, int entries = 1) =>
        Frames.Request(xid, OperationCode.SetAcl, writer =>
        {
            writer.WriteString(path);
            writer.WriteInt(entries);
            for (int i = 0; i < entries; i++)
            {
                writer.WriteInt((int)(isReadable ? Permissions.All : Permissions.All & ~Permissions.Read));
                writer.WriteString(i == 0 ? "world" : "digest");
                writer.WriteString(i == 0 ? "anyone" : $"user{i}:hash");
            }
            writer.WriteInt(-1);
        });

    public static Stat ReadStat(ref JuteReader reader) => new(
        reader.ReadLong(), reader.ReadLong(), reader.ReadLong(), reader.ReadLong(), reader.ReadInt(), reader.ReadInt(),
        reader.ReadInt(), reader.ReadLong(), reader.ReadInt(), reader.ReadInt(), reader.ReadLong());

    public static Stat StatOf(WireReply reply)
    {
        Assert.Equal(ErrorCode.Ok, reply.Error);
        var reader = new JuteReader(reply.Body);
        return ReadStat(ref reader);
    }

    public static byte[]? DataOf(WireReply reply) => new JuteReader(reply.Body).ReadBuffer();

    public static string[] PathsBelow(string parent, int count) => [.. Enumerable.Range(0, count).Select(i => $"{parent}/{i:d4}")];

    /// <summary>Reads the next frame, which must be this response.</summary>
    public static async Task<WireReply> ExpectAsync(this WireConnection wire, int xid, ErrorCode error = ErrorCode.Ok)
    {
        var reply = await wire.ReadReplyAsync();
        Assert.Equal((xid, error), (reply.Xid, reply.Error));
        return reply;
    }

    /// <summary>Sends a request with the xid 0, which must succeed.</summary>
    public static async Task<WireReply> CallAsync(this WireConnection wire, byte[] request)
    {
        await wire.SendAsync(request);
        return await wire.ExpectAsync(0);
    }
}
