using Coordination.Protocol;

namespace Coordination.Engine.Requests;

/// <summary>Encodes an operation for the leader of an ensemble, with everything that validation looks at.</summary>
internal static class OperationCodec
{
    private const int MinAclLength = 12;

    // The numbers are part of the protocol between servers. A new one needs a new format level.
    private enum Kind : byte
    {
        Create = 1,
        SetData = 2,
        SetAcl = 3,
        Delete = 4,
        DeleteTree = 5,
        Check = 6,
        Multi = 7,
        OpenSession = 8,
        AttachSession = 9,
        CloseSession = 10,
        TakeNumbers = 11,
        RemoveUnused = 12,
        RaiseFormatLevel = 13,
    }

    // The identity of nearly all ACLs, for which no strings are allocated.
    private static ReadOnlySpan<byte> Anyone => "\0\0\0\u0005world\0\0\0\u0006anyone"u8;

    public static void Write(JuteBuffer buffer, WriteOperation operation)
    {
        switch (operation)
        {
            case SetDataOperation set:
                Begin(buffer, Kind.SetData, set.Path);
                set.Data.Write(buffer);
                buffer.WriteInt(set.Version);
                break;
            case CreateOperation create:
                Begin(buffer, Kind.Create, create.Path);
                create.Data.Write(buffer);
                WriteAcls(buffer, create.Acls);
                buffer.WriteInt(create.Flags);
                buffer.WriteBool(create.ReturnsStat);
                buffer.WriteBool(create.IsContainer);
                WriteOptional(buffer, create.TimeToLive);
                break;
            case DeleteOperation delete:
                Begin(buffer, Kind.Delete, delete.Path);
                buffer.WriteInt(delete.Version);
                break;
            case SetAclOperation set:
                Begin(buffer, Kind.SetAcl, set.Path);
                WriteAcls(buffer, set.Acls);
                buffer.WriteInt(set.Version);
                break;
            case DeleteTreeOperation delete:
                Begin(buffer, Kind.DeleteTree, delete.Path);
                buffer.WriteInt(delete.Version);
                break;
            case CheckOperation check:
                Begin(buffer, Kind.Check, check.Path);
                buffer.WriteInt(check.Version);
                WriteOptional(buffer, check.Czxid);
                break;
            case MultiOperation multi:
                buffer.WriteByte((byte)Kind.Multi);
                buffer.WriteInt(multi.Operations.Length);
                foreach (var part in multi.Operations)
                    Write(buffer, part);
                break;
            case OpenSessionOperation open:
                WriteSession(buffer, Kind.OpenSession, open.SessionId, open.Password, open.TimeoutMilliseconds, open.Silo);
                break;
            case AttachSessionOperation attach:
                WriteSession(
                    buffer, Kind.AttachSession, attach.SessionId, attach.Password, attach.TimeoutMilliseconds, attach.Silo);
                buffer.WriteLong(attach.Seen);
                break;
            case CloseSessionOperation close:
                buffer.WriteByte((byte)Kind.CloseSession);
                buffer.WriteLong(close.SessionId);
                WriteOptional(buffer, close.AttachZxid);
                break;
            case TakeNumbersOperation take:
                buffer.WriteByte((byte)Kind.TakeNumbers);
                buffer.WriteString(take.Counter);
                buffer.WriteInt(take.Count);
                break;
            case RemoveUnusedOperation remove:
                Begin(buffer, Kind.RemoveUnused, remove.Path);
                buffer.WriteLong(remove.MaxNeverUsed);
                break;
            case RaiseFormatLevelOperation raise:
                buffer.WriteByte((byte)Kind.RaiseFormatLevel);
                buffer.WriteInt(raise.Level);
                break;
            default:
                throw new ArgumentException($"{operation.GetType().Name} has no encoding", nameof(operation));
        }
    }

    /// <exception cref="MalformedRecordException">The operation is malformed.</exception>
    public static WriteOperation Read(ref JuteReader body) => Read(ref body, isInMulti: false);

    /// <summary>Clients can send null for both parts, and ZooKeeper has its own errors for that.</summary>
    public static void WriteIdentity(JuteBuffer buffer, Identity identity)
    {
        foreach (string? text in (ReadOnlySpan<string?>)[identity.Scheme, identity.Id])
        {
            if (text is null)
                buffer.WriteNullBuffer();
            else
                buffer.WriteString(text);
        }
    }

    public static Identity ReadIdentity(ref JuteReader body) =>
        body.TryTake(Anyone) ? Identity.Anyone : new(body.ReadStringOrNull()!, body.ReadStringOrNull()!);

    private static WriteOperation Read(ref JuteReader body, bool isInMulti) => (Kind)body.ReadByte() switch
    {
        Kind.SetData => new SetDataOperation(ReadPath(ref body), Payload.Read(ref body), body.ReadInt()),
        Kind.Create => new CreateOperation(
            ReadPath(ref body), Payload.Read(ref body), ReadAcls(ref body), body.ReadInt(), body.ReadBool())
        {
            IsContainer = body.ReadBool(),
            TimeToLive = ReadOptional(ref body),
        },
        Kind.Delete => new DeleteOperation(ReadPath(ref body), body.ReadInt()),
        Kind.SetAcl => new SetAclOperation(ReadPath(ref body), ReadAcls(ref body), body.ReadInt()),
        Kind.DeleteTree => new DeleteTreeOperation(ReadPath(ref body), body.ReadInt()),
        Kind.Check => new CheckOperation(ReadPath(ref body), body.ReadInt()) { Czxid = ReadOptional(ref body) },
        Kind.Multi when !isInMulti => ReadMulti(ref body),
        Kind.OpenSession => new OpenSessionOperation(
            body.ReadLong(), body.ReadBufferAsArray() ?? [], body.ReadInt(), new Guid(body.Take(16))),
        Kind.AttachSession => new AttachSessionOperation(
            body.ReadLong(), body.ReadBufferAsArray() ?? [], body.ReadInt(), new Guid(body.Take(16)))
        {
            Seen = body.ReadLong(),
        },
        Kind.CloseSession => new CloseSessionOperation(body.ReadLong(), ReadOptional(ref body)),
        Kind.TakeNumbers => new TakeNumbersOperation(body.ReadString(), body.ReadInt()),
        Kind.RemoveUnused => new RemoveUnusedOperation(ReadPath(ref body), body.ReadLong()),
        Kind.RaiseFormatLevel => new RaiseFormatLevelOperation(body.ReadInt()),
        var kind => throw new MalformedRecordException($"an operation of kind {(byte)kind} is not possible here"),
    };

    private static void Begin(JuteBuffer buffer, Kind kind, byte[] path)
    {
        buffer.WriteByte((byte)kind);
        buffer.WriteBuffer(ReferenceEquals(path, WriteOperation.NullPath) ? null : path);
    }

    private static byte[] ReadPath(ref JuteReader body) => body.ReadBufferAsArray() ?? WriteOperation.NullPath;

    private static void WriteOptional(JuteBuffer buffer, long? value)
    {
        buffer.WriteBool(value is not null);
        if (value is { } given)
            buffer.WriteLong(given);
    }

    private static long? ReadOptional(ref JuteReader body) => body.ReadBool() ? body.ReadLong() : null;

    private static void WriteSession(JuteBuffer buffer, Kind kind, long id, byte[] password, int timeout, Guid silo)
    {
        buffer.WriteByte((byte)kind);
        buffer.WriteLong(id);
        buffer.WriteBuffer(password);
        buffer.WriteInt(timeout);
        silo.TryWriteBytes(buffer.Append(16));
    }

    private static void WriteAcls(JuteBuffer buffer, Acl[] acls)
    {
        buffer.WriteInt(acls.Length);
        foreach (var acl in acls)
        {
            buffer.WriteInt((int)acl.Permissions);
            WriteIdentity(buffer, acl.Identity);
        }
    }

    private static Acl[] ReadAcls(ref JuteReader body)
    {
        var acls = new Acl[body.ReadCount(MinAclLength)];
        foreach (ref var acl in acls.AsSpan())
            acl = new Acl((Permissions)body.ReadInt(), ReadIdentity(ref body));
        return acls;
    }

    private static MultiOperation ReadMulti(ref JuteReader body)
    {
        var operations = new WriteOperation[body.ReadCount(leastItemLength: 5)];
        foreach (ref var operation in operations.AsSpan())
            operation = Read(ref body, isInMulti: true);
        return new MultiOperation(operations);
    }
}
