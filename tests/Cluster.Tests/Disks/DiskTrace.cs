using System.Runtime.InteropServices;
using System.Text;

namespace Coordination.Cluster.Tests.Disks;

/// <summary>As <c>enum kind</c> in flushes.c.</summary>
internal enum CallKind
{
    Note,
    CreateFile,
    CreateFolder,
    Rename,
    Delete,
    Write,
    Resize,
    Flush,
}

/// <param name="Kind">What the process has done.</param>
/// <param name="Path">The path within the data folder; empty for the folder itself.</param>
/// <param name="Offset">The place of a write, or the new length.</param>
/// <param name="Bytes">What was written, or <see cref="Text"/>.</param>
internal sealed record DiskCall(CallKind Kind, string Path, int Offset = 0, ReadOnlyMemory<byte> Bytes = default)
{
    /// <summary>A note, or the new path of a rename.</summary>
    public string Text => Encoding.UTF8.GetString(Bytes.Span);

    /// <summary>Returns this call as the trace of a subfolder would have it.</summary>
    public DiskCall Below(string subfolder)
    {
        return Kind == CallKind.Note ? this
            : this with { Path = Strip(Path), Bytes = Kind == CallKind.Rename ? Encoding.UTF8.GetBytes(Strip(Text)) : Bytes };

        string Strip(string path) => path[subfolder.Length..].TrimStart('/');
    }

    public override string ToString() => $"{Kind} /{Path} at {Offset}, {Bytes.Length} bytes";
}

/// <summary>Controls flushes.c for one data folder, and reads what it has recorded.</summary>
internal sealed class DiskTrace(string folder, string records)
{
    private const int HeaderLength = 4 * sizeof(long);

    public Dictionary<string, string> Environment => new()
    {
        ["LD_PRELOAD"] = PreloadLibrary.Of("tests/Cluster.Tests/Disks/flushes.c"),
        ["FLUSHES_FOLDER"] = folder,
        ["FLUSHES_RECORD"] = Directory.CreateDirectory(records).FullName,
    };

    /// <summary>Whether any flush has been stalled so far.</summary>
    public bool HasStalled => Directory.Exists(PathOf("stalled"));

    public void StallFlushes() => File.Create(PathOf("stall")).Dispose();

    public void IgnoreFlushes() => File.Create(PathOf("ignore")).Dispose();

    public void FailFlushes() => File.Create(PathOf("fail")).Dispose();

    public void Heal() => Array.ForEach(["stall", "ignore", "fail"], control => File.Delete(PathOf(control)));

    /// <summary>Adds a note between the calls. Only the recorded process can do so.</summary>
    public void Note(string text) => File.WriteAllBytes(PathOf("note"), Encoding.UTF8.GetBytes(text));

    /// <summary>Reads and deletes the calls of a process that has ended. A kill can have cut off the last one.</summary>
    public List<DiskCall> Take()
    {
        ReadOnlyMemory<byte> rest = File.Exists(PathOf("trace")) ? File.ReadAllBytes(PathOf("trace")) : [];
        File.Delete(PathOf("trace"));
        var calls = new List<DiskCall>();
        while (rest.Length >= HeaderLength)
        {
            var header = MemoryMarshal.Cast<byte, long>(rest.Span[..HeaderLength]);
            int endOfPath = HeaderLength + (int)header[2];
            int end = endOfPath + (int)header[3];
            if (end > rest.Length)
                break;
            string path = Encoding.UTF8.GetString(rest.Span[HeaderLength..endOfPath]);
            calls.Add(new DiskCall((CallKind)header[0], path, checked((int)header[1]), rest[endOfPath..end]));
            rest = rest[end..];
        }
        return calls;
    }

    private string PathOf(string name) => Path.Combine(records, name);
}
