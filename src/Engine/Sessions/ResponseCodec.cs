using Coordination.Engine.Log;
using Coordination.Engine.Requests;
using Coordination.Protocol;

namespace Coordination.Engine.Sessions;

/// <summary>Encodes the responses to numbered writes for <see cref="StoredResponses"/>: the result of each change, without the
/// data that it wrote.</summary>
internal static class ResponseCodec
{
    // Kind, length of the path, sequential suffix, Stat.
    private const int CreateOverhead = 1 + 4 + 11 + Stat.EncodedLength;

    // Kind, number of deletes.
    private const int DeletesLength = 1 + 4;

    public static void Write(JuteBuffer buffer, in Change change, List<ChangeResult> results)
    {
        if (change.Kind != EntryKind.Multi)
        {
            Write(buffer, change.Kind, results[0]);
            return;
        }
        int result = 0;
        int deletes = 0;
        foreach (var item in change.Items)
        {
            // Deletes have no result, so only their number is stored: there may be thousands.
            if (item.Kind == EntryKind.Delete)
                deletes++;
            else
                EndDeletes(buffer, ref deletes);
            if (item.Kind != EntryKind.Delete)
                Write(buffer, item.Kind, results[result]);
            result++;
        }
        EndDeletes(buffer, ref deletes);
    }

    /// <summary>Decodes the response to an operation. The results point into the response.</summary>
    /// <returns>False if the response belongs to an operation of another kind.</returns>
    public static bool TryRead(ReadOnlyMemory<byte> response, WriteOperation operation, List<ChangeResult> results)
    {
        results.Clear();
        var kinds = new List<EntryKind>();
        var reader = new JuteReader(response.Span);
        while (reader.Remaining > 0)
        {
            var kind = (EntryKind)reader.ReadByte();
            int count = kind == EntryKind.Delete ? reader.ReadInt() : 1;
            var result = kind == EntryKind.Delete ? default : ReadResult(response, ref reader, kind);
            for (; count > 0; count--)
            {
                kinds.Add(kind);
                results.Add(result);
            }
        }
        return operation is DeleteTreeOperation
            ? kinds.TrueForAll(static kind => kind == EntryKind.Delete)
            : kinds.SequenceEqual(KindsOf(operation));
    }

    /// <summary>The maximum length in bytes of the response to an operation.</summary>
    public static int MaxLengthOf(WriteOperation operation) => operation switch
    {
        CreateOperation create =>
            create.Path.Length + CreateOverhead + (create.Flags == CreateOperation.ClaimMode ? CreateOperation.MaxClaimedName : 0),
        SetDataOperation or SetAclOperation => 1 + Stat.EncodedLength,
        MultiOperation multi => multi.Operations.Sum(MaxLengthOf),
        CheckOperation => 0,
        _ => DeletesLength,
    };

    private static IEnumerable<EntryKind> KindsOf(WriteOperation operation)
    {
        switch (operation)
        {
            case MultiOperation multi:
                foreach (var item in multi.Operations.Where(static item => item is not CheckOperation))
                    yield return KindOf(item);
                break;
            default:
                yield return KindOf(operation);
                break;
        }
    }

    private static EntryKind KindOf(WriteOperation operation) => operation switch
    {
        CreateOperation => EntryKind.Create,
        DeleteOperation => EntryKind.Delete,
        SetDataOperation => EntryKind.SetData,
        SetAclOperation => EntryKind.SetAcl,
        _ => default,
    };

    private static void Write(JuteBuffer buffer, EntryKind kind, in ChangeResult result)
    {
        buffer.WriteByte((byte)kind);
        if (kind == EntryKind.Delete)
        {
            buffer.WriteInt(1);
            return;
        }
        if (kind == EntryKind.Create)
            buffer.WriteBuffer(result.Path.Span);
        result.Stat.Write(buffer);
    }

    private static void EndDeletes(JuteBuffer buffer, ref int deletes)
    {
        if (deletes == 0)
            return;
        buffer.WriteByte((byte)EntryKind.Delete);
        buffer.WriteInt(deletes);
        deletes = 0;
    }

    private static ChangeResult ReadResult(ReadOnlyMemory<byte> response, ref JuteReader reader, EntryKind kind)
    {
        var path = ReadOnlyMemory<byte>.Empty;
        if (kind == EntryKind.Create)
        {
            int length = reader.ReadInt();
            path = response.Slice(reader.Position, length);
            reader.Take(length);
        }
        return new ChangeResult(path, Stat.Read(ref reader));
    }
}
