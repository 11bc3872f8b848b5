using System.IO.Compression;
using Coordination.Migration.Files;
using Coordination.Protocol;

namespace Coordination.Compatibility.Tests.Moving.Models;

/// <summary>The data folder of a ZooKeeper server, with files that a test writes.</summary>
internal sealed class ServerFiles : IDisposable
{
    private readonly TemporaryDirectory _folder = new();

    public ServerFiles() => Directory.CreateDirectory(VersionFolder);

    public string Path => _folder.Path;

    public string VersionFolder => _folder.Combine("version-2");

    /// <summary>Writes a snapshot of a tree that may change meanwhile.</summary>
    /// <param name="server">The server.</param>
    /// <param name="change">Called before each znode is written.</param>
    /// <param name="random">Orders siblings like a hash table.</param>
    /// <returns>The path of the file.</returns>
    public string WriteSnapshot(ModelServer server, Action? change = null, Random? random = null)
    {
        string path = System.IO.Path.Combine(VersionFolder, $"snapshot.{server.Zxid:x}");
        File.WriteAllBytes(path, new SnapshotWriter(server, change, random ?? new Random(1)).Write());
        return path;
    }

    /// <summary>Writes transactions to a log.</summary>
    /// <returns>The path of the file.</returns>
    public string WriteLog(IEnumerable<byte[]> transactions, int zeros = 1000)
    {
        using var buffer = new JuteBuffer();
        buffer.WriteRaw("ZKLG"u8);
        buffer.WriteInt(2);
        buffer.WriteLong(0);
        long first = -1;
        foreach (byte[] transaction in transactions)
        {
            if (first < 0)
                first = TransactionLogReader.ZxidOf(transaction);
            buffer.WriteLong(Adler32.Of(transaction));
            buffer.WriteBuffer(transaction);
            buffer.WriteByte((byte)'B');
        }
        buffer.Append(zeros).Clear();
        string path = System.IO.Path.Combine(VersionFolder, $"log.{first:x}");
        File.WriteAllBytes(path, buffer.WrittenSpan);
        return path;
    }

    public static void Compress(string path)
    {
        using (var compressed = new GZipStream(File.Create(path + ".gz"), CompressionLevel.Fastest))
            compressed.Write(File.ReadAllBytes(path));
        File.Delete(path);
    }

    public void Dispose() => _folder.Dispose();
}
