using Coordination.Engine;
using Coordination.Engine.Tree;
using Coordination.Protocol;

namespace Coordination.ZooKeeperFrontend.Requests;

/// <summary>The response to a getEphemerals: the paths of the session's ephemeral znodes that start with a prefix.</summary>
/// <remarks>As in ZooKeeper, the prefix is compared as text and need not end at a slash, and ACLs are not checked.</remarks>
internal sealed class EphemeralsResponse : DeferredResponse
{
    private readonly OwnedZnodes.Snapshot? _ephemerals;
    private readonly byte[] _prefix;

    private EphemeralsResponse(OwnedZnodes.Snapshot? ephemerals, byte[] prefix)
        : base(RetainedByList(ephemerals?.Count ?? 0) + prefix.Length)
    {
        _ephemerals = ephemerals;
        _prefix = prefix;
    }

    protected override bool IsSlowToBegin => true;

    /// <summary>Writes the header. The caller holds the replica's lock.</summary>
    /// <exception cref="MalformedRecordException">The record cannot be decoded; nothing was written.</exception>
    public static EphemeralsResponse Begin(
        JuteBuffer buffer, RequestHeader header, ref JuteReader record, CoordinationState state, long sessionId)
    {
        byte[] prefix = record.ReadUtf8().ToArray();
        ResponseFrame.Begin(buffer, header.Xid, state.LastZxid, ErrorCode.Ok);
        var ephemerals = state.Sessions.GetValueOrDefault(sessionId)?.Ephemerals.TakeSnapshot();
        return new EphemeralsResponse(ephemerals, MatchesAll(prefix) ? [] : prefix);
    }

    protected override List<ResponsePart> CreateParts() => [BytesPart.Encode(WritePaths)];

    private void WritePaths(JuteBuffer buffer)
    {
        var paths = new List<byte[]>(_ephemerals?.Count ?? 0);
        foreach (var ephemeral in _ephemerals?.Znodes ?? [])
        {
            byte[] path = ephemeral.GetPath();
            if (path.AsSpan().StartsWith(_prefix))
                paths.Add(path);
        }
        paths.Sort(static (a, b) => a.AsSpan().SequenceCompareTo(b));
        buffer.WriteInt(paths.Count);
        foreach (byte[] path in paths)
            buffer.WriteBuffer(path);
    }

    private static bool MatchesAll(ReadOnlySpan<byte> prefix)
    {
        var trimmed = prefix.Trim(" \t\r\n"u8);
        return trimmed.IsEmpty || trimmed.SequenceEqual("/"u8);
    }
}
