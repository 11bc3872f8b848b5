using System.Text;
using static Coordination.Cluster.Tests.Disks.CallKind;

namespace Coordination.Cluster.Tests.Disks;

/// <summary>The test disk loses all that it may, and nothing else.</summary>
public sealed class TearingDiskTests
{
    private static readonly DiskCall[] s_durableFile = [new(CreateFile, "a"), Sectors(0, "oo"), new(Flush, "a"), new(Flush, "")];

    [Fact]
    public void Unflushed_sectors_are_old_or_new() => Assert.Equal(["a=nn", "a=no", "a=on", "a=oo"], Outcomes(Sectors(0, "nn")));

    [Fact]
    public void Unflushed_length_and_content_are_lost_separately() =>
        Assert.Equal(["a=oo", "a=oo\0", "a=oon"], Outcomes(Sectors(2, "n")));

    [Fact]
    public void Flush_of_a_file_does_not_keep_its_name() =>
        Assert.Equal(["a=oo", "a=oo b="], Outcomes(new(CreateFile, "b"), new(Flush, "b")));

    [Fact]
    public void Unflushed_names_are_lost_in_any_order() =>
        Assert.Equal(["", "a=oo", "a=oo b=", "b="], Outcomes(new(CreateFile, "b"), new(Delete, "a")));

    [Fact]
    public void Rename_into_a_new_folder_is_atomic() =>
        Assert.Equal(["a=oo", "b=oo"], Outcomes(new(CreateFolder, "d"), new(Rename, "a", 0, "d/b"u8.ToArray())));

    private static DiskCall Sectors(int first, string letters) => new(
        Write, "a", first * TearingFile.SectorLength,
        letters.SelectMany(static letter => Enumerable.Repeat((byte)letter, TearingFile.SectorLength)).ToArray());

    private static List<string> Outcomes(params DiskCall[] calls)
    {
        using var folder = new TemporaryDirectory();
        var disk = new TearingDisk();
        Array.ForEach([.. s_durableFile, .. calls], disk.Apply);
        var random = new Random(1);
        var outcomes = new SortedSet<string>(StringComparer.Ordinal);
        for (int cut = 0; cut < 100; cut++)
        {
            disk.WriteRemains(folder.Path, random);
            string[] files = Directory.GetFiles(folder.Path, "*", SearchOption.AllDirectories);
            outcomes.Add(string.Join(' ', files.Order().Select(static file => $"{Path.GetFileName(file)}={LettersOf(file)}")));
        }
        return [.. outcomes];
    }

    private static string LettersOf(string file) =>
        Encoding.ASCII.GetString([.. File.ReadAllBytes(file).Chunk(TearingFile.SectorLength).Select(static sector => sector[0])]);
}
