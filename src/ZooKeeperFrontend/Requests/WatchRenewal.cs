using System.Buffers;
using Coordination.Engine;
using Coordination.Engine.Watches;
using Coordination.Protocol;

namespace Coordination.ZooKeeperFrontend.Requests;

/// <summary>A setWatches or setWatches2, with which a client sets its watches again after a reconnect.</summary>
/// <remarks>A client may have a hundred thousand watches, so they are set incrementally. A change in between fires the watches that
/// are set already, and is noticed when the others are set.</remarks>
internal sealed class WatchRenewal : IDisposable
{
    private const int MinPathLength = 4;

    private static readonly RestoredWatchKind[] _kinds =
    [
        RestoredWatchKind.Data, RestoredWatchKind.Exists, RestoredWatchKind.Children, RestoredWatchKind.Persistent,
        RestoredWatchKind.Recursive,
    ];

    private readonly int _kindCount;
    private readonly long _relativeZxid;
    private readonly int _length;
    private readonly byte[] _paths;
    private int _position;
    private int _kind = -1;
    private int _left;

    private WatchRenewal(RequestHeader header, long relativeZxid, ReadOnlySpan<byte> paths)
    {
        Header = header;
        _kindCount = KindCountOf(header.Operation);
        _relativeZxid = relativeZxid;
        _length = paths.Length;
        _paths = ArrayPool<byte>.Shared.Rent(paths.Length);
        paths.CopyTo(_paths);
    }

    public RequestHeader Header { get; }

    /// <summary>The error of the response, once <see cref="TryComplete"/> has returned true. As in ZooKeeper, the watches before a
    /// null path or list remain set.</summary>
    public ErrorCode Error { get; private set; }

    public static bool IsRenewal(OperationCode operation) =>
        operation is OperationCode.SetWatches or OperationCode.SetWatches2;

    /// <summary>Decodes a request.</summary>
    /// <exception cref="MalformedRecordException">The record cannot be decoded.</exception>
    public static WatchRenewal Read(RequestHeader header, ref JuteReader record)
    {
        long relativeZxid = record.ReadLong();
        var rest = record;
        for (int kind = 0; kind < KindCountOf(header.Operation); kind++)
        {
            for (int left = rest.ReadCount(MinPathLength); left > 0; left--)
                rest.ReadUtf8();
        }
        return new WatchRenewal(header, relativeZxid, record.Take(record.Remaining));
    }

    /// <summary>Sets the next watches, and fires those whose change the client has missed. The caller holds the replica's lock.
    /// </summary>
    /// <returns>Whether all watches are set, up to an <see cref="Error"/>.</returns>
    public bool TryComplete(int maxWatches, CoordinationState state, Watcher watcher)
    {
        var reader = new JuteReader(_paths.AsSpan(_position, _length - _position));
        while (TryNextKind(ref reader))
        {
            for (; _left > 0; _left--)
            {
                if (maxWatches-- == 0)
                {
                    _position += reader.Position;
                    return false;
                }
                var path = reader.ReadUtf8(out bool isNull);
                if (isNull)
                {
                    Error = ErrorCode.MarshallingError;
                    return true;
                }
                state.Watches.Renew(state.Tree, watcher, _relativeZxid, _kinds[_kind], path);
            }
        }
        return true;
    }

    public void Dispose() => ArrayPool<byte>.Shared.Return(_paths);

    private static int KindCountOf(OperationCode operation) =>
        operation == OperationCode.SetWatches ? _kinds.Length - 2 : _kinds.Length;

    private bool TryNextKind(ref JuteReader reader)
    {
        while (_left == 0)
        {
            if (++_kind == _kindCount)
                return false;
            _left = reader.ReadCount(MinPathLength, out bool isNull);
            if (isNull)
            {
                Error = ErrorCode.MarshallingError;
                return false;
            }
        }
        return true;
    }
}
