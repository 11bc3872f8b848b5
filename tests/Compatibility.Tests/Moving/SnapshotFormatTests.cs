using System.Buffers.Binary;
using System.Text;
using Coordination.Compatibility.Tests.Moving.Models;
using Coordination.Migration.Files;
using Coordination.Migration.Replaying;
using Snappier;

namespace Coordination.Compatibility.Tests.Moving;

/// <summary>Compressed snapshots, and snapshots that do not fit into the memory of an import.</summary>
public sealed class SnapshotFormatTests : IDisposable
{
    private readonly ServerFiles _files = new();

    public void Dispose() => _files.Dispose();

    [Theory]
    [InlineData(".gz")]
    [InlineData(".snappy")]
    public async Task Compressed_snapshot_is_read(string extension)
    {
        var server = new ModelServer();
        for (int i = 0; i < 2000; i++)
            server.Create($"/{i}", $"{i}");
        string path = _files.WriteSnapshot(server);
        _files.WriteLog(server.Transactions);
        if (extension == ".gz")
            ServerFiles.Compress(path);
        else
            CompressWithSnappy(path);
        (await ImportedData.ReadAsync(_files.Path)).AssertEqual(server, extension);
    }

    [Fact]
    public async Task Snapshot_with_a_changed_compressed_byte_is_reported()
    {
        var server = new ModelServer();
        for (int i = 0; i < 50; i++)
            server.Create($"/{i}");
        string path = _files.WriteSnapshot(server);
        _files.WriteLog(server.Transactions);
        CompressWithSnappy(path);
        byte[] content = File.ReadAllBytes(path + ".snappy");
        int damaged = 0;
        for (int i = 0; i < content.Length; i++)
        {
            // The versions of the format.
            if (i is >= 8 and < 16)
                continue;
            byte[] changed = [.. content];
            changed[i] ^= 0x20;
            File.WriteAllBytes(path + ".snappy", changed);
            try
            {
                // A reference to other bytes with the same values changes nothing.
                (await ImportedData.ReadAsync(_files.Path)).AssertEqual(server, $"byte {i}");
            }
            catch (DamagedFileException)
            {
                damaged++;
            }
        }
        Assert.InRange(damaged, content.Length / 2, content.Length);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(1000)]
    [InlineData(1 << 20)]
    public void Znodes_are_sorted_by_path_in_any_amount_of_memory(int chunkLength)
    {
        var random = new Random(1);
        string[] paths = [.. Enumerable.Range(0, 300).Select(i => $"/{random.Next(10)}{(char)random.Next('!', 'z')}{i}")];
        using var sorter = new ZnodeSorter(chunkLength);
        foreach (string path in paths)
            sorter.Add(Record(path, random.Next(100)));
        Assert.Equal(
            paths.Order(StringComparer.Ordinal),
            sorter.Read().Select(static record => Encoding.UTF8.GetString(SnapshotRecord.PathOf(record))));
    }

    private static byte[] Record(string path, int dataLength)
    {
        byte[] record = new byte[4 + path.Length + 4 + dataLength + 68];
        BinaryPrimitives.WriteInt32BigEndian(record, path.Length);
        Encoding.ASCII.GetBytes(path, record.AsSpan(4));
        BinaryPrimitives.WriteInt32BigEndian(record.AsSpan(4 + path.Length), dataLength);
        return record;
    }

    // As snappy-java does, in blocks of 32 kB.
    private static void CompressWithSnappy(string path)
    {
        using (var file = File.Create(path + ".snappy"))
        {
            file.Write([0x82, .. "SNAPPY\0"u8, 0, 0, 0, 1, 0, 0, 0, 1]);
            foreach (byte[] block in File.ReadAllBytes(path).Chunk(32 << 10))
            {
                byte[] compressed = Snappy.CompressToArray(block);
                byte[] length = new byte[4];
                BinaryPrimitives.WriteInt32BigEndian(length, compressed.Length);
                file.Write(length);
                file.Write(compressed);
            }
        }
        File.Delete(path);
    }
}
