using Coordination.Client.Connecting;
using Coordination.Client.Errors;
using Coordination.Client.Transactions;
using Coordination.Protocol;

namespace Coordination.Client.Requests;

/// <summary>The header of each part of a multi or its response.</summary>
/// <param name="Operation">The operation, or <see cref="OperationCode.Error"/> in a failed response.</param>
/// <param name="IsDone">Whether this header ends the list.</param>
/// <param name="Error">The error code; -1 in a request.</param>
internal readonly record struct MultiHeader(OperationCode Operation, bool IsDone, int Error)
{
    /// <summary>The header after the last part.</summary>
    internal static MultiHeader End { get; } = new(OperationCode.Error, IsDone: true, -1);

    internal static MultiHeader Read(ref JuteReader reader) =>
        new((OperationCode)reader.ReadInt(), reader.ReadBool(), reader.ReadInt());

    internal void Write(JuteBuffer buffer)
    {
        buffer.WriteInt((int)Operation);
        buffer.WriteBool(IsDone);
        buffer.WriteInt(Error);
    }
}

/// <summary>A transaction.</summary>
internal sealed class MultiRequest(
    string chroot, IReadOnlyList<TransactionOperation> operations, ClientSession? requiredSession)
    : PendingRequest<IReadOnlyList<TransactionResult>>
{
    internal override string Name => "multi";

    internal override bool IsWrite => true;

    internal override OperationCode Operation => OperationCode.Multi;

    internal override ClientSession? RequiredSession => requiredSession;

    internal override int ResponseBytes => operations.Sum(static operation => MinResponseBytes + operation.Path.Length);

    protected override void WriteBody(JuteBuffer buffer)
    {
        var extensions = Session?.Extensions ?? ServerExtensions.None;
        foreach (var operation in operations)
            operation.Write(buffer, chroot, extensions);
        MultiHeader.End.Write(buffer);
    }

    protected override IReadOnlyList<TransactionResult> Read(ErrorCode error, ref JuteReader body)
    {
        var results = new List<TransactionResult>(operations.Count);
        for (var header = MultiHeader.Read(ref body); !header.IsDone; header = MultiHeader.Read(ref body))
        {
            if (results.Count == operations.Count)
                throw new MalformedRecordException($"more results than the {operations.Count} operations");
            if (header.Operation == OperationCode.Error)
                throw ReadFailure((ErrorCode)body.ReadInt(), ref body);
            results.Add(ReadResult(header.Operation, ref body));
        }
        if (results.Count != operations.Count)
            throw new MalformedRecordException($"{results.Count} results for {operations.Count} operations");
        return results;
    }

    private string? MissingRootOf(TransactionOperation operation) => operation.Options is null
        ? ChrootPath.IfMissing(chroot, operation.Path) : ChrootPath.IfParentMissing(chroot, operation.Path);

    private TransactionResult ReadResult(OperationCode operation, ref JuteReader body) => operation switch
    {
        OperationCode.Create => new CreateResult(ReadPath(ref body), null),
        OperationCode.Create2 or OperationCode.CreateContainer or OperationCode.CreateTtl =>
            new CreateResult(ReadPath(ref body), Stat.Read(ref body)),
        OperationCode.SetData => new SetDataResult(Stat.Read(ref body)),
        OperationCode.Delete => new DeleteResult(),
        OperationCode.Check or OperationCode.CheckHeld => new CheckResult(),
        _ => throw new MalformedRecordException($"unexpected result of operation {(int)operation}"),
    };

    private string ReadPath(ref JuteReader body) => ChrootPath.ToClient(chroot, body.ReadString());

    // If an operation fails, each result is an error code: Ok before the failed operation, and RuntimeInconsistency after it.
    private TransactionFailedException ReadFailure(ErrorCode first, ref JuteReader body)
    {
        var error = first;
        for (int i = 0; i < operations.Count; i++)
        {
            if (error is not ErrorCode.Ok)
            {
                var operation = operations[i];
                return new TransactionFailedException(i, operation.FencingToken is { } token && error == ErrorCode.NoNode
                    ? new LockLostException(operation.Path, token)
                    : ServerError.ToException(error, operation.Name, operation.Path, operation.Version, MissingRootOf(operation)));
            }
            var header = MultiHeader.Read(ref body);
            if (header.IsDone || header.Operation != OperationCode.Error)
                break;
            error = (ErrorCode)body.ReadInt();
        }
        throw new MalformedRecordException("a multi failed, but none of its operations has an error");
    }
}

/// <summary>Reads several znodes at a single point in time.</summary>
internal sealed class MultiReadRequest(string chroot, IReadOnlyList<(OperationCode Operation, string Path)> reads)
    : PendingRequest<IReadOnlyList<ReadResult>>
{
    internal override string Name => "multiRead";

    internal override OperationCode Operation => OperationCode.MultiRead;

    internal override bool IsSafeToResend => true;

    protected override void WriteBody(JuteBuffer buffer)
    {
        foreach (var (operation, path) in reads)
        {
            new MultiHeader(operation, IsDone: false, -1).Write(buffer);
            buffer.WriteString(ChrootPath.ToServer(chroot, path));
            buffer.WriteBool(false);
        }
        MultiHeader.End.Write(buffer);
    }

    protected override IReadOnlyList<ReadResult> Read(ErrorCode error, ref JuteReader body)
    {
        var results = new List<ReadResult>(reads.Count);
        for (var header = MultiHeader.Read(ref body); !header.IsDone; header = MultiHeader.Read(ref body))
        {
            if (results.Count == reads.Count)
                throw new MalformedRecordException($"more results than the {reads.Count} reads");
            results.Add(ReadResult(header.Operation, reads[results.Count].Path, ref body));
        }
        if (results.Count != reads.Count)
            throw new MalformedRecordException($"{results.Count} results for {reads.Count} reads");
        return results;
    }

    private static ReadResult ReadResult(OperationCode operation, string path, ref JuteReader body) => operation switch
    {
        OperationCode.GetData => new DataRead(path, new Znode(body.ReadBufferAsArray(), Stat.Read(ref body))),
        OperationCode.GetChildren => new ChildrenRead(path, GetChildrenRequest.ReadNames(ref body)),
        OperationCode.Error => new ReadFailed(path, ServerError.ToException((ErrorCode)body.ReadInt(), "read", path)),
        _ => throw new MalformedRecordException($"unexpected result of operation {(int)operation}"),
    };
}
