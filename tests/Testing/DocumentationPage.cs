using System.Text.RegularExpressions;

namespace Coordination.Testing;

public static partial class DocumentationPage
{
    /// <summary>Reads the code blocks of a page by language.</summary>
    /// <param name="page">The path of the page in the repository.</param>
    public static async Task<ILookup<string, string>> ReadCodeAsync(string page)
    {
        string text = await File.ReadAllTextAsync(Path.Combine(RepositoryRoot.Path, page));
        return BlocksOf(text).ToLookup(static block => block.Language, static block => block.Code);
    }

    /// <summary>Reads the only code block of a page that contains a text.</summary>
    public static async Task<string> ReadBlockAsync(string page, string part) =>
        Assert.Single((await ReadCodeAsync(page)).SelectMany(static blocks => blocks), block => block.Contains(part));

    /// <summary>Returns the code blocks in the text of a page, in their order.</summary>
    public static IEnumerable<(string Language, string Code)> BlocksOf(string text) =>
        CodeBlock().Matches(text).Select(static block => (block.Groups[1].Value, block.Groups[2].Value));

    [GeneratedRegex("^```(\\w+)\n(.*?)^```$", RegexOptions.Multiline | RegexOptions.Singleline)]
    private static partial Regex CodeBlock();
}
