using Coordination.Engine;
using Coordination.Engine.Log;
using Coordination.Engine.Requests;
using Coordination.Protocol;

namespace Coordination.ZooKeeperFrontend.Requests;

/// <summary>Decodes the records of write requests.</summary>
internal static class WriteDecoder
{
    private const int MinMultiHeaderLength = 9;

    public static bool IsWrite(OperationCode operation) => operation is OperationCode.Create or OperationCode.Create2
        or OperationCode.Delete or OperationCode.SetData or OperationCode.SetAcl or OperationCode.Multi
        or OperationCode.CreateContainer or OperationCode.CreateTtl or OperationCode.DeleteTree or OperationCode.Once;

    /// <summary>The operation of a request; for a numbered write, the operation that has the number.</summary>
    /// <exception cref="MalformedRecordException">The record is too short, or the operation cannot have a number.</exception>
    public static OperationCode OperationOf(RequestHeader header, JuteReader record)
    {
        if (header.Operation != OperationCode.Once)
            return header.Operation;
        ReadOnce(ref record, out var operation);
        return operation;
    }

    /// <summary>Decodes the number and the operation that precede the record of a numbered write.</summary>
    /// <exception cref="MalformedRecordException">The record is too short, the number is invalid, or the operation cannot have one.
    /// </exception>
    public static OnceNumber ReadOnce(ref JuteReader reader, out OperationCode operation)
    {
        var once = new OnceNumber(reader.ReadLong(), reader.ReadLong());
        operation = (OperationCode)reader.ReadInt();
        if (!once.IsValid)
            throw new MalformedRecordException($"invalid write number {once.Number} with first open number {once.FirstOpen}");
        return operation != OperationCode.Once && IsWrite(operation)
            ? once
            : throw new MalformedRecordException($"operation {(int)operation} cannot have a write number");
    }

    /// <summary>Decodes the record of a write.</summary>
    /// <exception cref="MalformedRecordException">The record cannot be decoded.</exception>
    /// <exception cref="RejectedRecordException">A multi contains a read, a multi or a null path.</exception>
    public static WriteOperation Read(OperationCode operation, ref JuteReader reader) => operation switch
    {
        OperationCode.Create => ReadCreate(ref reader, returnsStat: false),
        OperationCode.Create2 => ReadCreate(ref reader, returnsStat: true),
        OperationCode.CreateContainer => ReadCreate(ref reader, returnsStat: true, isContainer: true),
        OperationCode.CreateTtl => ReadCreateTtl(ref reader),
        OperationCode.Delete => new DeleteOperation(ReadPath(ref reader), reader.ReadInt()),
        OperationCode.SetData =>
            new SetDataOperation(ReadPath(ref reader), Payload.Read(ref reader), reader.ReadInt()),
        OperationCode.SetAcl => new SetAclOperation(ReadPath(ref reader), AclVector.Read(ref reader), reader.ReadInt()),
        OperationCode.Check => new CheckOperation(ReadPath(ref reader), reader.ReadInt()),
        OperationCode.CheckHeld => new CheckOperation(ReadPath(ref reader), -1) { Czxid = reader.ReadLong() },
        OperationCode.Multi => ReadMulti(ref reader),
        OperationCode.DeleteTree => new DeleteTreeOperation(ReadPath(ref reader), reader.ReadInt()),
        _ => throw new MalformedRecordException($"operation {(int)operation} is not a write"),
    };

    private static byte[] ReadPath(ref JuteReader reader)
    {
        var path = reader.ReadUtf8(out bool isNull);
        return isNull ? WriteOperation.NullPath : path.ToArray();
    }

    private static RejectedRecordException NotInMulti(OperationCode operation) =>
        new($"operation {(int)operation} is not allowed in a multi");

    private static CreateOperation ReadCreate(ref JuteReader reader, bool returnsStat, bool isContainer = false) => new(
        ReadPath(ref reader), Payload.Read(ref reader), AclVector.Read(ref reader), reader.ReadInt(), returnsStat)
    {
        IsContainer = isContainer,
    };

    private static CreateOperation ReadCreateTtl(ref JuteReader reader) => new(
        ReadPath(ref reader), Payload.Read(ref reader), AclVector.Read(ref reader), reader.ReadInt(), returnsStat: true)
    {
        TimeToLive = reader.ReadLong(),
    };

    // As in ZooKeeper 3.9 (MultiOperationRecord, Op.create), the mode decides more than the operation: a container's mode creates a
    // container, and createTTL with any mode but its own is a plain create.
    private static CreateOperation ReadCreateInMulti(OperationCode operation, ref JuteReader reader)
    {
        byte[] path = ReadPath(ref reader);
        var data = Payload.Read(ref reader);
        var acls = AclVector.Read(ref reader);
        int flags = reader.ReadInt();
        long? timeToLive = operation == OperationCode.CreateTtl ? reader.ReadLong() : null;
        bool hasTimeToLive = (CreateMode)flags
            is CreateMode.PersistentWithTimeToLive or CreateMode.PersistentSequentialWithTimeToLive;
        if (timeToLive is null && (hasTimeToLive || !Enum.IsDefined((CreateMode)flags)))
            throw NotInMulti(operation);
        bool isContainer = operation == OperationCode.CreateContainer || (CreateMode)flags == CreateMode.Container;
        return new CreateOperation(
            path, data, acls, flags,
            returnsStat: isContainer || hasTimeToLive || operation == OperationCode.Create2)
        {
            IsContainer = isContainer,
            TimeToLive = hasTimeToLive ? timeToLive : null,
        };
    }

    private static MultiOperation ReadMulti(ref JuteReader reader)
    {
        var operations = new List<WriteOperation>();
        while (true)
        {
            if (reader.Remaining < MinMultiHeaderLength)
                throw new MalformedRecordException("unexpected end of a multi");
            var operation = (OperationCode)reader.ReadInt();
            bool done = reader.ReadBool();
            reader.ReadInt(); // the error, which is only used in responses
            if (done)
                return new MultiOperation([.. operations]);
            var path = reader;
            operations.Add(operation switch
            {
                OperationCode.Create or OperationCode.Create2 or OperationCode.CreateContainer or OperationCode.CreateTtl =>
                    ReadCreateInMulti(operation, ref reader),
                OperationCode.Delete or OperationCode.SetData or OperationCode.Check or OperationCode.CheckHeld =>
                    Read(operation, ref reader),
                _ => throw NotInMulti(operation),
            });
            // ZooKeeper determines the parents of all paths first, which fails for a null path.
            path.ReadUtf8(out bool isNull);
            if (isNull)
                throw new RejectedRecordException("a multi contains a null path");
        }
    }
}

/// <summary>A record that can be decoded, but that ZooKeeper answers with MARSHALLINGERROR without closing the
/// connection.</summary>
internal sealed class RejectedRecordException(string message) : Exception(message);
