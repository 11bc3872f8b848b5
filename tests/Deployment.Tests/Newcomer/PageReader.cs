using System.Text.RegularExpressions;

namespace Coordination.Deployment.Tests.Newcomer;

/// <summary>Hands out the code blocks of a page from top to bottom. A block that the test does not expect fails it.</summary>
internal sealed partial class PageReader
{
    private readonly string _text;
    private readonly Queue<(string Language, string Code)> _blocks;

    /// <param name="page">The path of the page in the repository.</param>
    /// <param name="section">The title of the only section to read, which ends at the next heading of the second level.</param>
    public PageReader(string page, string? section = null)
    {
        _text = File.ReadAllText(Path.Combine(RepositoryRoot.Path, page));
        if (section is not null)
            _text = Assert.Single(_text.Split("\n## "), each => each.StartsWith($"{section}\n", StringComparison.Ordinal));
        _blocks = new(DocumentationPage.BlocksOf(_text));
        Assert.True(_text.AsSpan().Count("```") == 2 * _blocks.Count, $"{page} has a block that is indented or has no language");
    }

    public string Next(string language)
    {
        Assert.True(_blocks.TryDequeue(out var block) && block.Language == language, $"expected {language}, but found {block}");
        return block.Code;
    }

    /// <summary>Returns the commands of the next block, which must have this number of them.</summary>
    public string[] NextCommands(int count)
    {
        string block = Next("sh");
        string[] commands = Comment().Replace(block, "").Replace("\\\n", "").Split('\n', StringSplitOptions.RemoveEmptyEntries);
        Assert.True(commands.Length == count, $"expected {count} commands, but found:\n{block}");
        return commands;
    }

    /// <summary>Returns the code within a sentence that has this beginning.</summary>
    public string Inline(string beginning) =>
        Assert.Single(Regex.Matches(_text, $"`({Regex.Escape(beginning)}[^`]*)`")).Groups[1].Value;

    public void AssertEnd() => Assert.Empty(_blocks);

    [GeneratedRegex(" +# .*")]
    private static partial Regex Comment();
}
