using System.IO.Compression;
using System.Text;
using Coordination.Inspection.Formats;
using Coordination.WebConsole.Changing;
using Coordination.WebConsole.Reading;

namespace Coordination.WebConsole.Tests.Formats;

public sealed class DecodedDataTests(ITestOutputHelper output)
{
    private const string Item = "00010001 01 00000002 6869 02";

    // ObjectOutputStream.writeObject("é\0😀")
    private const string JavaString = "aced0005 74 000a c3a9 c080 eda0bd edb880";

    private const string Partitions = """
        {"type":"partitions","members":[{"id":"1","name":"a","weight":1},{"id":"2","name":"b\n","weight":2}],
        "partitions":[[0,1],[0]]}
        """;

    private const string Job = """
        {"type":"job","schedule":"every 1 min","cursor":"2026-01-01T00:00:00Z","next":null,"running":[],
        "last":{"tick":"2026-01-01T01:00:00+01:00","firstTick":"2026-01-01T00:00:00Z","outcome":"Failed","message":"no disk"}}
        """;

    public static byte[] Gzip(byte[] content)
    {
        using var compressed = new MemoryStream();
        using (var gzip = new GZipStream(compressed, CompressionLevel.Fastest))
            gzip.Write(content);
        return compressed.ToArray();
    }

    [Theory]
    [InlineData(Item, "queue item", "hi")]
    [InlineData("00010001 01 00000001 61 01 00000001 62 02", "2 queue items", "a\nb")]
    [InlineData(JavaString, "Java string", "é\0😀")]
    [InlineData("aced0005 7c 0000000000000001 61", "Java string", "a")]
    [InlineData("00010001 01 00000008 aced0005 74 0001 61 02", "queue item, Java string", "a")]
    [InlineData("ffffffffffffffd6", "64-bit integer", "-42")]
    public void Known_format_is_decoded(string hex, string format, string text)
    {
        var decoded = DecodedData.Of(Bytes(hex))!;
        Assert.Equal((format, text), (decoded.Format, Encoding.UTF8.GetString(decoded.Content)));
    }

    [Theory]
    [InlineData("")]
    [InlineData("00010001 02")]
    [InlineData("00010001 01 7fffffff 61 02")]
    [InlineData("00010001 01 ffffffff 61 02")]
    [InlineData(Item + "00")]
    [InlineData("aced0005 74 0002 61")]
    [InlineData("aced0005 74 0001 c3")]
    [InlineData("aced0005 73 72 0001 61")]
    [InlineData("3132333435363738")]
    public void Other_data_is_not_decoded(string hex) => Assert.Null(DecodedData.Of(Bytes(hex)));

    [Theory]
    [InlineData(Job, "Schedule: every 1 min\nLast tick: 2026-01-01 00:00:00 UTC, failed\nMessage: no disk\nNext tick: none")]
    [InlineData(Partitions, "Partitions: 2, members: 2\na (weight 1): 0, 1\nb\\x0a (weight 2): none; standby for 0")]
    public void Record_of_a_recipe_is_described_and_stays_available_as_JSON(string json, string text)
    {
        var view = DataView.Of(Encoding.UTF8.GetBytes(json), "", isComplete: false);
        Assert.Equal(text, view.Text);
        Assert.Equal(["decoded", "json", "text", "bytes"], view.Views);
    }

    [Fact]
    public void Gzip_is_decoded_up_to_a_limit_and_only_if_it_is_complete()
    {
        byte[] small = Gzip("""{"a":1}"""u8.ToArray());
        Assert.Equal("{\n  \"a\": 1\n}", DataView.Of(small, "", isComplete: false).Text);
        for (int length = 0; length < small.Length; length++)
            Assert.Null(DecodedData.Of(small.AsSpan(0, length)));

        var large = DecodedData.Of(Gzip(Encoding.UTF8.GetBytes(new string('€', 1_000_000))))!;
        Assert.True(large.IsTruncated);
        Assert.Equal(new string('€', DecodedData.MaxLength / 3), Encoding.UTF8.GetString(large.Content));
        Assert.Equal("gzip, gzip, gzip, gzip", DecodedData.Of(Gzip(Gzip(Gzip(Gzip(Gzip(small))))))!.Format);
    }

    [Fact]
    public void Random_damage_yields_no_exception()
    {
        byte[][] samples =
        [
            Bytes(Item), Bytes(JavaString), Gzip(Bytes(Item)), Encoding.UTF8.GetBytes(Job), Encoding.UTF8.GetBytes(Partitions),
        ];
        foreach (var (sample, changed) in Mutations.Of(samples, 2000, output))
        {
            Assert.Contains("bytes", DataView.Of(changed, "", isComplete: false).Views);
            Assert.InRange(ValuePreview.Of(changed).Text.Length, 0, 241);
            Assert.Equal(sample.SequenceEqual(changed), DataDiff.Of(sample, changed, 40).All(IsUnchanged));
        }

        static bool IsUnchanged(DiffLine line) => line.Kind is not (DiffKind.Added or DiffKind.Removed);
    }

    private static byte[] Bytes(string hex) => Convert.FromHexString(hex.Replace(" ", ""));
}
