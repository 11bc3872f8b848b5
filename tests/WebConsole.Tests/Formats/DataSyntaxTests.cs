using System.Text;
using Coordination.Inspection.Formats;

namespace Coordination.WebConsole.Tests.Formats;

public sealed class DataSyntaxTests(ITestOutputHelper output)
{
    private const string Json = "{\n  \"a\": [1, 2],\n  \"b\": \"x\"\n}";
    private const string Xml = "<?xml version=\"1.0\"?>\n<a b=\"1\">\n  <c>&amp;</c>\n</a>";
    private const string Yaml = "a: &x\n  b: [1, {c: \"d\\u0041\"}]\ne: *x\nf: !!str |\n  text\n? g\n: - 'h'\n";

    [Theory]
    [InlineData(Json, "{\n\"a\": 1,\n}", "JSON", 3, "The JSON object contains a trailing comma at the end.")]
    [InlineData(Json, "{\n\"a\": 1\n\"b\": 2}", "JSON", 3, "is invalid after a value")]
    [InlineData(Json, "{\"a\": [1\n", "JSON", 2, "There is an open JSON object or array")]
    [InlineData(Json, "", "JSON", 1, "does not contain any JSON tokens")]
    [InlineData("\uFEFF[]", "[]\n[]", "JSON", 2, "after a single JSON value")]
    [InlineData(Xml, "<a>\n<b>\n</a>", "XML", 3, "does not match the end tag of 'a'")]
    [InlineData(Xml, "<a>\n&nbsp;</a>", "XML", 2, "undeclared entity 'nbsp'")]
    [InlineData("<!DOCTYPE a SYSTEM \"a.dtd\"><a/>", "<a><b/>", "XML", 1, "end of file")]
    [InlineData(Yaml, "a: 1\nb: c: d\n", "YAML", 2, "invalid mapping")]
    [InlineData(Yaml, "a: 1\nb: \"open\nc: 2\nd: 3\n", "YAML", 2, "quoted scalar")]
    [InlineData(Yaml, "a:\n  b: 1\n c: 2\n", "YAML", 3, "did not find expected key")]
    [InlineData(Yaml, "a: 1\nb 2\nc: 3\n", "YAML", 2, "did not find expected key")]
    [InlineData(Yaml, "a: 1\nb: {a: 2}\na: 3\n", "YAML", 3, "The key 'a' occurs twice.")]
    [InlineData(Yaml, "a: &x 1\n---\nb: *x\n", "YAML", 3, "The alias *x has no anchor.")]
    [InlineData(Yaml, "a: 1\nb: \0\n", "YAML", 2, "null character")]
    public void Breakage_names_the_format_the_line_and_the_cause(string before, string after, string format, int line, string cause)
    {
        string? message = Find(before, after);
        output.WriteLine($"{message}");
        Assert.StartsWith($"The data was valid {format}, and no longer is. Line {line}: ", message);
        Assert.Contains(cause, message);
        Assert.DoesNotMatch(@"LineNumber|position \d+\.$|reader options|isFinalBlock", message);
    }

    [Theory]
    [InlineData(Json, "[]")]
    [InlineData(Xml, "<b/>")]
    [InlineData(Yaml, "a: b\nb: a\nc: {a: b}\n<<: {d: 1}\n<<: {e: 1}\n---\na: 1")]
    [InlineData("{broken", "{still broken")]
    [InlineData("plain text", "\"open")]
    [InlineData("size=512m\nttl=300\n", "[size")]
    [InlineData("[section]\nkey=value\n", "[section")]
    [InlineData("", "{")]
    public void Valid_change_and_data_without_a_format_have_no_breakage(string before, string after) =>
        Assert.Null(Find(before, after));

    [Fact]
    public void Name_of_the_znode_lets_JSON_become_YAML()
    {
        Assert.Null(Find(Json, "a: 1", "/app.yaml"));
        Assert.Contains("valid YAML", Find("text", "\"open", "/app.yml"));
    }

    [Fact]
    public void Deep_nesting_ends_without_a_stack_overflow()
    {
        const int depth = 100_000;
        Assert.Null(Find(Json, new string('[', depth) + new string(']', depth)));
        Assert.NotNull(Find(new string('[', depth) + new string(']', depth), "["));
        Assert.Null(Find(Xml, Repeat("<a>") + Repeat("</a>")));
        foreach (string level in (string[])["[", "{a: ", "- ", "? "])
            Assert.Contains("more than 100 levels", Find(Yaml, Repeat(level)));

        static string Repeat(string text) => string.Concat(Enumerable.Repeat(text, depth));
    }

    [Fact]
    public void Entities_and_aliases_are_not_expanded()
    {
        using var folder = new TemporaryDirectory();
        File.WriteAllText(folder.Combine("entity"), "text");
        // Both documents would be valid if the reader expanded their entity.
        foreach (string entity in (string[])["\"text\"", $"SYSTEM \"file://{folder.Combine("entity")}\""])
            Assert.Contains("undeclared entity 'e'", Find(Xml, $"<!DOCTYPE a [<!ENTITY e {entity}>]><a>&e;</a>"));
        string doubling = string.Concat(Enumerable.Range(1, 80).Select(static i => $"a{i}: &a{i} [*a{i - 1}, *a{i - 1}]\n"));
        Assert.Null(Find(Yaml, "a0: &a0 x\n" + doubling));
    }

    [Fact]
    public void Random_damage_yields_no_exception_and_a_line_of_the_data()
    {
        int found = 0;
        foreach (var (sample, changed) in Mutations.Of([.. new[] { Json, Xml, Yaml }.Select(Encoding.UTF8.GetBytes)], 3000, output))
        {
            if (DataSyntax.FindBreakage("/a", sample, changed) is not { } message)
                continue;
            found++;
            // The parser of YAML counts a further line after the end.
            int line = int.Parse(message.Split("Line ")[1].Split(':')[0]);
            Assert.InRange(line, 1, changed.Count(static value => value is (byte)'\n' or (byte)'\r') + 2);
        }
        Assert.InRange(found, 1500, 2999);
    }

    private static string? Find(string before, string after, string path = "/a") =>
        DataSyntax.FindBreakage(path, Encoding.UTF8.GetBytes(before), Encoding.UTF8.GetBytes(after));
}
