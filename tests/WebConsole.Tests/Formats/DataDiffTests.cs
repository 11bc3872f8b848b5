using System.Text;
using Coordination.WebConsole.Changing;

namespace Coordination.WebConsole.Tests.Formats;

public sealed class DataDiffTests
{
    [Theory]
    [InlineData(
        """{"host":"db1","max":32}""", """{"host":"db2","max":64}""",
        """{"host":"[db1]","max":[32]}|{"host":"[db2]","max":[64]}""")]
    [InlineData("a=1\nb=2\n", "new\na=1;\nb=3\n", "a=1|b=[2]|[new]|a=1[;]|b=[3]")]
    [InlineData("x one two y", "x 3 4 y", "x [one two] y|x [3 4] y")]
    [InlineData("a b", "a  b", "a[ ]b|a[  ]b")]
    [InlineData("is 😀", "is 😁", "is [😀]|is [😁]")]
    [InlineData("nothing shared", "other words", "nothing shared|other words")]
    [InlineData("", "new", "new")]
    public void Diff_marks_the_changed_words(string before, string after, string marked) =>
        Assert.Equal(marked, string.Join('|', Diff(before, after).Select(Bracket)));

    [Fact]
    public void Diff_with_too_many_words_has_its_lines_but_no_marks()
    {
        var lines = Diff(Text("a,"), Text("b,"));
        Assert.Equal(200, lines.Count);
        Assert.All(lines, static line => Assert.Empty(line.Marks));

        static string Text(string word) => string.Join('\n', Enumerable.Repeat(string.Concat(Enumerable.Repeat(word, 400)), 100));
    }

    [Fact]
    public void Diff_compares_decoded_content_unless_it_is_equal()
    {
        byte[] old = DecodedDataTests.Gzip("a=1"u8.ToArray()), now = DecodedDataTests.Gzip("a=2"u8.ToArray());
        Assert.Equal(["gzip", "a=[1]", "a=[2]"], DataDiff.Of(old, now, 40).Select(Bracket));
        Assert.Equal("gzip; then not encoded", DataDiff.Of(old, "a=2"u8, 40)[0].Text);
        Assert.StartsWith("1f 8b", DataDiff.Of(old, "a=1"u8, 40)[0].Text);
        Assert.StartsWith("1f 8b", DataDiff.OfStored(old, now, 40)[0].Text);
    }

    private static List<DiffLine> Diff(string before, string after) =>
        DataDiff.Of(Encoding.UTF8.GetBytes(before), Encoding.UTF8.GetBytes(after), 400);

    private static string Bracket(DiffLine line) =>
        line.Marks.Reverse().Aggregate(line.Text, static (text, mark) => $"{text[..mark.Start]}[{text[mark]}]{text[mark.End..]}");
}
