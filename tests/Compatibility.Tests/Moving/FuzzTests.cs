using System.Buffers.Binary;
using Coordination.Compatibility.Tests.Moving.Models;
using Coordination.Migration.Files;

namespace Coordination.Compatibility.Tests.Moving;

/// <summary>Files with random changes and valid checksums.</summary>
[Trait("Length", "long")]
public sealed class FuzzTests : IDisposable
{
    private const int Runs = 3000;
    private const int SealLength = 13;

    private readonly ServerFiles _files = new();
    private readonly ModelServer _server = new() { IsNew = false };

    public FuzzTests()
    {
        var changes = new RandomChanges(_server, new Random(1));
        for (int i = 0; i < 100; i++)
            changes.Change();
    }

    public void Dispose() => _files.Dispose();

    [Fact]
    public async Task Malformed_transactions_are_reported_as_damage()
    {
        _files.WriteSnapshot(new ModelServer());
        int damaged = await RunAsync(random =>
        {
            byte[][] transactions = [.. _server.Transactions];
            int changed = random.Next(transactions.Length);
            transactions[changed] = Change(transactions[changed], random, 20);
            _files.WriteLog(transactions);
        });
        Assert.InRange(damaged, 1, Runs - 1);
    }

    [Fact]
    public async Task Malformed_snapshots_are_reported_as_damage()
    {
        string path = _files.WriteSnapshot(_server);
        _files.WriteLog(_server.Transactions);
        byte[] content = File.ReadAllBytes(path);
        int damaged = await RunAsync(random =>
        {
            byte[] changed = Change(content[..^SealLength], random, 16);
            byte[] seal = new byte[SealLength];
            BinaryPrimitives.WriteInt64BigEndian(seal, Adler32.Of(changed));
            BinaryPrimitives.WriteInt32BigEndian(seal.AsSpan(8), 1);
            seal[^1] = (byte)'/';
            File.WriteAllBytes(path, [.. changed, .. seal]);
        });
        Assert.InRange(damaged, 1, Runs - 1);
    }

    internal static byte[] Change(byte[] content, Random random, int start)
    {
        int position = random.Next(start, content.Length);
        byte[] rest = content[Math.Min(content.Length, position + 4)..];
        return random.Next(4) switch
        {
            0 => content[..position],
            1 => [.. content[..position], .. content[Math.Min(content.Length, position + random.Next(9))..]],
            2 => [.. content[..position], (byte)random.Next(256), .. content[(position + 1)..]],
            _ => [.. content[..position], 0xff, 0xff, 0xff, (byte)random.Next(250, 256), .. rest],
        };
    }

    // Returns how often an import has failed.
    private async Task<int> RunAsync(Action<Random> write)
    {
        int failures = 0;
        for (int seed = 0; seed < Runs; seed++)
        {
            write(new Random(seed));
            try
            {
                await ImportedData.ReadAsync(_files.Path);
            }
            catch (IOException)
            {
                failures++;
            }
            catch (Exception e)
            {
                throw new InvalidOperationException($"seed {seed}", e);
            }
        }
        return failures;
    }
}
