using System.Runtime.InteropServices;
using System.Text;
using Coordination.Engine;
using Coordination.Storage.Sqlite;
using Microsoft.Win32.SafeHandles;

namespace Coordination.Storage.Values;

/// <summary>Reads references over one connection, and the bytes that they refer to. It is not thread-safe.</summary>
internal sealed class ValueReader(SqliteDatabase database)
{
    private SqliteStatement? _references;
    private (string Name, SafeFileHandle Handle)? _open;

    public string Folder { get; } = Path.GetDirectoryName(Path.GetFullPath(database.Path))!;

    /// <summary>Finds the reference of a row without a body; null if it is missing or invalid.</summary>
    public ValueReference? Find(long position) =>
        ReadUnchecked(position).FirstOrDefault() is { IsValid: true } found && found.Position == position ? found : null;

    /// <summary>Reads all references in the order of their rows.</summary>
    public IEnumerable<ValueReference> ReadAll() => ReadUnchecked(long.MinValue).Select(reference => reference.IsValid
        ? reference
        : throw new LogCorruptException($"{database.Path}: the reference of the row at position {reference.Position} is corrupt"));

    /// <summary>Finds the referenced files, by their names.</summary>
    public Dictionary<string, FileUse> ReadUses()
    {
        var uses = new Dictionary<string, FileUse>();
        foreach (var reference in ReadAll())
        {
            long end = Math.Max(uses.GetValueOrDefault(reference.File).End, reference.End);
            uses[reference.File] = new FileUse(end, reference.Position);
        }
        return uses;
    }

    /// <summary>Checks that each referenced file exists and is long enough. No connection may write during the call.</summary>
    /// <inheritdoc cref="TryRead" path="/exception"/>
    public void CheckFiles()
    {
        if (ValueTables.ReadState(database) is not { } state)
            return;
        try
        {
            foreach (var (name, use) in ReadUses())
            {
                if (!name.StartsWith(state.Prefix, StringComparison.Ordinal))
                    throw Damaged(name, use.LastPosition, "belongs to another log");
                if (FindFault(name, use.End) is { } fault)
                    throw Damaged(name, FindFirstLost(name) ?? use.LastPosition, fault);
            }
        }
        finally
        {
            CloseFile();
        }
    }

    /// <summary>Checks that each row without a body has a reference. It visits all rows.</summary>
    public void CheckComplete()
    {
        string? position = database.QueryText(
            "SELECT position FROM log WHERE length(body) = 0 AND position NOT IN (SELECT position FROM log_value)");
        if (position is not null)
            throw new LogCorruptException($"{database.Path}: the reference of the row at position {position} is missing");
    }

    /// <summary>Reads a body, which the caller must verify. Its file stays open until <see cref="CloseFile"/>.</summary>
    /// <param name="reference">A valid reference.</param>
    /// <param name="lent">Receives the pooled body; null to allocate it.</param>
    /// <param name="body">The bytes.</param>
    /// <returns>False if the file is missing or too short.</returns>
    /// <exception cref="LogUnavailableException">Rights or descriptors are lacking.</exception>
    /// <exception cref="LogCorruptException">The disk has failed a read.</exception>
    public bool TryRead(ValueReference reference, List<Payload>? lent, out Memory<byte> body)
    {
        body = default;
        if (FindFault(reference.File, reference.End) is not null)
            return false;
        int length = (int)reference.Length;
        lent?.Add(Payload.Allocate(length));
        body = lent is null ? GC.AllocateUninitializedArray<byte>(length) : MemoryMarshal.AsMemory(lent[^1].Memory);
        try
        {
            for (int done = 0; done < length;)
            {
                int read = RandomAccess.Read(Open(reference.File), body.Span[done..], reference.Offset + done);
                if (read == 0)
                    return false;
                done += read;
            }
            return true;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw Unreadable(reference.File, failure);
        }
    }

    /// <summary>Describes a body that the log still refers to, but that is missing or wrong.</summary>
    public LogCorruptException Damaged(ValueReference reference) => Damaged(
        reference.File, reference.Position,
        FindFault(reference.File, reference.End) ?? $"does not match the checksum at offset {reference.Offset}");

    /// <summary>An open file would keep its space after it is deleted.</summary>
    public void CloseFile()
    {
        _open?.Handle.Dispose();
        _open = null;
    }

    private IEnumerable<ValueReference> ReadUnchecked(long first)
    {
        if (_references is null && !ValueTables.AreIn(database))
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

    private long? FindFirstLost(string name) => ReadAll()
        .Where(reference => reference.File == name && FindFault(name, reference.End) is not null)
        .Select(static reference => (long?)reference.Position)
        .FirstOrDefault();

    // Not with File.Exists, for which a file that cannot be examined is missing.
    private string? FindFault(string name, long end)
    {
        try
        {
            long length = RandomAccess.GetLength(Open(name));
            return length < end ? $"is truncated to {length} of {end} bytes" : null;
        }
        catch (FileNotFoundException)
        {
            return "is missing";
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw Unreadable(name, failure);
        }
    }

    private SafeFileHandle Open(string name)
    {
        if (_open?.Name != name)
            CloseFile();
        _open ??= (name, File.OpenHandle(Path.Combine(Folder, name), share: FileShare.ReadWrite | FileShare.Delete));
        return _open.Value.Handle;
    }

    private LogCorruptException Damaged(string name, long position, string fault) =>
        new($"{database.Path}: the row at position {position} is corrupt: its value file {name} {fault}");

    private Exception Unreadable(string name, Exception failure)
    {
        string message = $"{Path.Combine(Folder, name)} cannot be read: {failure.Message}";
        return FileErrors.IsInaccessible(failure)
            ? new LogUnavailableException(message, failure)
            : new LogCorruptException(message, failure) { IsReadError = true };
    }
}
