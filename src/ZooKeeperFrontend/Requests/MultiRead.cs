using Coordination.Engine;
using Coordination.Engine.Tree;
using Coordination.Protocol;
using Coordination.Server.Memory;

namespace Coordination.ZooKeeperFrontend.Requests;

/// <summary>A multiRead: several getData and getChildren whose results are of one moment.</summary>
/// <remarks>
/// <para>As in ZooKeeper, its reads set no watches, and an error of one does not affect the others.</para>
/// <para>A multiRead with thousands of reads releases the replica's lock in between. Before the response is written, the znodes
/// that have changed since are read again.</para>
/// </remarks>
internal sealed class MultiRead : IncrementalRead
{
    private const int MaxReadsPerLock = 512;
    // The check of a long ACL counts as several reads.
    private const int ComparisonsPerRead = 32;
    // Longer data is copied after the replica's lock is released.
    private const int MaxBytesPerCopy = 4096;
    // After this many bytes of results, only data is copied that is shorter than a reference to it.
    private const int MaxCopiedResults = 256 << 10;
    private const int BytesPerDeferredPart = 160;
    // A read in its list, and its part of the response.
    private const int BytesPerRead = 176;

    private readonly RequestHeader _header;
    private readonly byte[] _operations;
    private readonly int _maxBytes;
    private readonly int _maxCopiedBytes;
    private readonly List<Read> _reads = [];
    private readonly JuteBuffer _results = new();
    private Dictionary<int, DeferredPart>? _deferredParts;
    private int _position;
    private long _bytes;
    private long _zxid;

    private MultiRead(RequestHeader header, byte[] operations, int maxBytes, int maxCopiedBytes)
    {
        _header = header;
        _operations = operations;
        _maxBytes = maxBytes;
        _maxCopiedBytes = maxCopiedBytes;
    }

    public override long Bytes => (long)_operations.Length + MaxCopiedResults
        + (CountReads(new JuteReader(_operations))!.Value * (long)(BytesPerRead + BytesPerDeferredPart));

    /// <summary>Estimates the memory that a request needs. The caller holds the replica's lock.</summary>
    /// <exception cref="MalformedRecordException">The record cannot be decoded.</exception>
    public static long Measure(JuteReader record, ZnodeTree tree)
    {
        int count = CountReads(record) ?? 0;
        long bytes = record.Remaining + (count * (long)(BytesPerRead + BytesPerDeferredPart));
        if (count > MaxReadsPerLock)
            return bytes + MaxCopiedResults;
        long copied = 0;
        for (int i = 0; i < count; i++)
        {
            TryReadOperation(ref record, out var operation, out var path, out _);
            if (tree.Find(path) is not { } node)
                continue;
            copied += Math.Min(MaxBytesPerCopy, operation == OperationCode.GetData ? node.Data.Length : node.Children.NameBytes);
        }
        return bytes + Math.Min(copied, MaxCopiedResults);
    }

    /// <summary>Decodes a request.</summary>
    /// <param name="maxBytes">The maximum length of the response.</param>
    /// <param name="maxCopiedBytes">The length above which a list is written without the lock.</param>
    /// <returns>Null if the request contains any other operation, or a null path.</returns>
    /// <exception cref="MalformedRecordException">The record cannot be decoded.</exception>
    public static MultiRead? Decode(RequestHeader header, ref JuteReader record, int maxBytes, int maxCopiedBytes) =>
        CountReads(record) is null ? null : new(header, record.Take(record.Remaining).ToArray(), maxBytes, maxCopiedBytes);

    /// <summary>Counts the reads of a request.</summary>
    /// <returns>Null if the request contains any other operation, or a null path.</returns>
    /// <exception cref="MalformedRecordException">The record cannot be decoded.</exception>
    public static int? CountReads(JuteReader record)
    {
        int count = 0;
        for (; TryReadOperation(ref record, out var operation, out _, out bool isNull); count++)
        {
            if (isNull || operation is not (OperationCode.GetData or OperationCode.GetChildren))
                return null;
        }
        return count;
    }

    /// <inheritdoc/>
    public override bool TryComplete(CoordinationState state, ReadOnlySpan<Identity> identities)
    {
        if (_reads.Count == 0)
            _zxid = state.LastZxid;
        int remaining = MaxReadsPerLock;
        var reader = new JuteReader(_operations.AsSpan(_position));
        while (TryReadOperation(ref reader, out var operation, out var path, out _))
        {
            if (remaining <= 0)
                return false;
            var node = state.Tree.Find(path);
            remaining -= 1 + (node is null ? 0 : state.Tree.Acls[node.AclId].Length * identities.Length / ComparisonsPerRead);
            _reads.Add(ReadZnode(_position, operation, path, node, state, identities));
            _position = _operations.Length - reader.Remaining;
        }
        return true;
    }

    /// <inheritdoc/>
    public override DeferredResponse? Respond(
        JuteBuffer buffer, CoordinationState state, ReadOnlySpan<Identity> identities)
    {
        if (_zxid != state.LastZxid)
            ReadChangedZnodes(state, identities);
        int start = ResponseFrame.Begin(buffer, _header.Xid, state.LastZxid, ErrorCode.Ok);
        if (_deferredParts is { Count: > 0 } || _reads.Count > MaxReadsPerLock)
            return CreateResponse([.. _deferredParts?.Values.AsEnumerable() ?? []]);
        foreach (var read in _reads)
            buffer.WriteRaw(_results.WrittenSpan[read.Start..read.End]);
        WriteEnd(buffer);
        ResponseFrame.End(buffer, start);
        _results.Dispose();
        return null;
    }

    private static void WriteEnd(JuteBuffer buffer) => WriteResponse.WriteMultiHeader(buffer, OperationCode.Error, done: true, -1);

    private Response CreateResponse(DeferredPart[] parts) => new(
        this, _operations.Length + _results.Length + ((long)BytesPerRead * _reads.Count) + parts.Sum(static part => part.OwnBytes),
        [.. parts.Where(static part => part.Children is null).Select(static part => part.Value)])
    {
        Lists = [.. parts.Select(static part => part.Children).OfType<ZnodeChildren.Snapshot>()],
    };

    private void ReadChangedZnodes(CoordinationState state, ReadOnlySpan<Identity> identities)
    {
        for (int i = 0; i < _reads.Count; i++)
        {
            var read = _reads[i];
            if (read.Mark is { IsCurrent: true })
                continue;
            var reader = new JuteReader(_operations.AsSpan(read.Position));
            TryReadOperation(ref reader, out var operation, out var path, out _);
            var node = state.Tree.Find(path);
            if (read.Mark is null && node is null)
                continue;
            _deferredParts?.Remove(i);
            _bytes -= read.Bytes;
            _reads[i] = ReadZnode(read.Position, operation, path, node, state, identities, i);
        }
    }

    private Read ReadZnode(
        int position, OperationCode operation, ReadOnlySpan<byte> path, Znode? node, CoordinationState state,
        ReadOnlySpan<Identity> identities, int? index = null)
    {
        int start = _results.Length;
        var part = WriteResult(_results, operation, node, ReadResponse.CheckRead(node, state, identities));
        int split = _results.Length;
        long bytes = split - start;
        if (part is { } deferred)
        {
            (_deferredParts ??= []).Add(index ?? _reads.Count, deferred);
            bytes += deferred.Length;
            if (operation == OperationCode.GetData)
                node!.Stat.Write(_results);
        }
        _bytes += bytes;
        if (_bytes > _maxBytes)
            throw new MalformedRecordException($"the response to a multiRead exceeds {_maxBytes} bytes");
        ZnodeVersion? mark = node is null ? null : new ZnodeVersion(path, node);
        return new Read(position, mark, start, split, _results.Length, bytes);
    }

    private List<ResponsePart> CreateParts()
    {
        ReadOnlyMemory<byte> results = _results.WrittenSpan.ToArray();
        _results.Dispose();
        var parts = new List<ResponsePart>();
        for (int i = 0; i < _reads.Count; i++)
        {
            var read = _reads[i];
            parts.Add(new BytesPart(results[read.Start..read.Split]));
            if (_deferredParts is null || !_deferredParts.TryGetValue(i, out var part))
                continue;
            if (part.Children is null)
                parts.AddRange(BytesPart.WithLength(part.Value.Data));
            else
                parts.Add(new NamesPart(part.Children));
            parts.Add(new BytesPart(results[read.Split..read.End]));
        }
        parts.Add(BytesPart.Encode(WriteEnd));
        return parts;
    }

    // Returns the part of the result that is written later; null for none.
    private DeferredPart? WriteResult(JuteBuffer buffer, OperationCode operation, Znode? node, ErrorCode error)
    {
        if (error != ErrorCode.Ok)
        {
            WriteResponse.WriteMultiHeader(buffer, OperationCode.Error, done: false, (int)error);
            buffer.WriteInt((int)error);
            return null;
        }
        WriteResponse.WriteMultiHeader(buffer, operation, done: false, 0);
        if (operation == OperationCode.GetData)
        {
            if (node!.Data.Length > (_results.Length < MaxCopiedResults ? MaxBytesPerCopy : BytesPerDeferredPart))
                return new DeferredPart(null, SharedValue.Of(node));
            ReadResponse.WriteData(buffer, node);
            node.Stat.Write(buffer);
            return null;
        }
        return ReadResponse.TryWriteChildren(buffer, node!, _results.Length < MaxCopiedResults ? _maxCopiedBytes : 0)
            ? null : new DeferredPart(node!.Children.TakeSnapshot(), default);
    }

    private static bool TryReadOperation(
        ref JuteReader record, out OperationCode operation, out ReadOnlySpan<byte> path, out bool isNull)
    {
        operation = (OperationCode)record.ReadInt();
        bool done = record.ReadBool();
        record.ReadInt(); // the error, which is only used in responses
        path = default;
        isNull = false;
        if (done || operation is not (OperationCode.GetData or OperationCode.GetChildren))
            return !done;
        path = record.ReadUtf8(out isNull);
        record.ReadBool(); // the watch flag, which is ignored
        return true;
    }

    // The position in the request, the state of the znode, and the range of the results, in which the deferred part belongs at
    // Split.
    private readonly record struct Read(int Position, ZnodeVersion? Mark, int Start, int Split, int End, long Bytes);

    // A list of children, or data.
    private readonly record struct DeferredPart(ZnodeChildren.Snapshot? Children, SharedValue Value)
    {
        public long Length => Children is null ? Value.Data.Length : NamesPart.LengthOf(Children);

        public long OwnBytes => BytesPerDeferredPart + (Children is null ? 0 : Children.Count / 16);
    }

    private sealed class Response(MultiRead read, long ownBytes, SharedValue[] values) : DeferredResponse(ownBytes, values)
    {
        protected override List<ResponsePart> CreateParts() => read.CreateParts();
    }
}
