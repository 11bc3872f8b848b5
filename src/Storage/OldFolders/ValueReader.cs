using System.Text;
using Coordination.Storage.Segments;
using Coordination.Storage.Sqlite;

namespace Coordination.Storage.OldFolders;

/// <summary>Reads references over one connection, and the bytes that they refer to. It is not thread-safe.</summary>
internal sealed class ValueReader(SqliteDatabase database)
{
    private SqliteStatement? _references;
    private (string Name, StoredFile? File)? _open;

    private string Folder { get; } = Path.GetDirectoryName(Path.GetFullPath(database.Path))!;

    /// <summary>Finds the reference of a row without a body; null if it is missing or invalid.</summary>
    public ValueReference? Find(long position) =>
        ReadUnchecked(position).FirstOrDefault() is { IsValid: true } found && found.Position == position ? found : null;

    /// <summary>Checks that each referenced file exists and is long enough. No connection may write during the call.</summary>
    public void CheckFiles()
    {
        try
        {
            foreach (var reference in ReadUnchecked(long.MinValue).Where(static reference => reference.IsValid))
            {
                if (FindFault(reference.File, reference.End) is { } fault)
                    throw Damaged(reference.File, reference.Position, fault);
            }
        }
        finally
        {
            CloseFile();
        }
    }

    /// <summary>Reads a body, which the caller must verify. Its file stays open until <see cref="CloseFile"/>.</summary>
    /// <returns>Null if the file is missing or too short.</returns>
    public byte[]? TryRead(ValueReference reference)
    {
        if (FindFault(reference.File, reference.End) is not null)
            return null;
        byte[] body = GC.AllocateUninitializedArray<byte>((int)reference.Length);
        return Open(reference.File)!.Read(body, reference.Offset) == body.Length ? body : null;
    }

    /// <summary>Describes a body that the log still refers to, but that is missing or wrong.</summary>
    public LogCorruptException Damaged(ValueReference reference) => Damaged(
        reference.File, reference.Position,
        FindFault(reference.File, reference.End) ?? $"does not match the checksum at offset {reference.Offset}");

    /// <summary>An open file would keep its space after it is deleted.</summary>
    public void CloseFile()
    {
        _open?.File?.Dispose();
        _open = null;
    }

    private IEnumerable<ValueReference> ReadUnchecked(long first)
    {
        if (_references is null && !database.HasTable("log_value"))
            yield break;
        var rows = _references ??= database.Prepare(
            "SELECT position, file, offset, length FROM log_value WHERE position >= ?1 ORDER BY position");
        rows.Bind(1, first);
        try
        {
            while (rows.Step())
                yield return new(rows.Number(0), Encoding.UTF8.GetString(rows.Bytes(1)), rows.Number(2), rows.Number(3));
        }
        finally
        {
            rows.Reset();
        }
    }

    private string? FindFault(string name, long end) => Open(name)?.ReadLength() switch
    {
        null => "is missing",
        var length when length < end => $"is truncated to {length} of {end} bytes",
        _ => null,
    };

    private StoredFile? Open(string name)
    {
        if (_open?.Name != name)
            CloseFile();
        _open ??= (name, StoredFile.Open(Path.Combine(Folder, name), FileAccess.Read));
        return _open.Value.File;
    }

    private LogCorruptException Damaged(string name, long position, string fault) =>
        new($"{database.Path}: the row at position {position} is corrupt: its value file {name} {fault}");
}
