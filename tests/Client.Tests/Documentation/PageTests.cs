using System.Text.RegularExpressions;

namespace Coordination.Client.Tests.Documentation;

/// <summary>The references from the pages of the documentation to each other and to the code.</summary>
public sealed partial class PageTests
{
    private static readonly string[] s_pages =
    [
        .. Directory.GetFiles(RepositoryRoot.Path, "*.md"),
        .. Directory.GetFiles(Path.Combine(RepositoryRoot.Path, "docs"), "*.md", SearchOption.AllDirectories),
        .. Directory.GetDirectories(Path.Combine(RepositoryRoot.Path, "src")).Append(Path.Combine(RepositoryRoot.Path, "bench"))
            .Concat(Directory.GetDirectories(Path.Combine(RepositoryRoot.Path, "tests")))
            .Append(Path.Combine(RepositoryRoot.Path, "src")).Append(Path.Combine(RepositoryRoot.Path, "tests"))
            .Select(static folder => Path.Combine(folder, "README.md")).Where(File.Exists),
    ];

    private static readonly Lazy<HashSet<string>> s_types = new(static () =>
    [
        .. new[] { "src", "tests" }.Select(static folder => Path.Combine(RepositoryRoot.Path, folder))
            .SelectMany(static folder => Directory.EnumerateFiles(folder, "*.cs", SearchOption.AllDirectories))
            .Where(static file => !file.Contains("/obj/", StringComparison.Ordinal))
            .SelectMany(static file => TypeDeclaration().Matches(File.ReadAllText(file))).Select(static match => match.Groups[1].Value),
    ]);

    [Fact]
    public void Links_lead_to_existing_files_and_headings()
    {
        var links = s_pages.SelectMany(LinksOf).ToList();
        Assert.True(links.Count > 100);
        var broken = links.Where(static link => !Exists(link.Page, link.Target));
        Assert.Empty(broken.Select(static link => $"{link.Page}: {link.Target}"));
    }

    [Fact]
    public void Index_lists_every_page()
    {
        string docs = Path.Combine(RepositoryRoot.Path, "docs");
        var listed = LinksOf(Path.Combine(docs, "README.md")).Select(static link => link.Target).Append("README.md");
        var pages = Directory.GetFiles(docs, "*.md", SearchOption.AllDirectories);
        Assert.Empty(pages.Select(page => Path.GetRelativePath(docs, page).Replace('\\', '/')).Except(listed));
    }

    [Fact]
    public void Translated_readme_has_the_same_code()
    {
        Assert.Equal(CodeOf("README.md"), CodeOf("README.zh-CN.md"));

        static IEnumerable<string> CodeOf(string page) =>
            CodeBlock().Matches(File.ReadAllText(Path.Combine(RepositoryRoot.Path, page)))
                .Select(static block => Comment().Replace(block.Value, ""));
    }

    [Theory]
    [InlineData("CONTRIBUTING.md")]
    [InlineData("src/Grains/README.md")]
    [InlineData("docs/internals/architecture.md")]
    [InlineData("docs/internals/clustering.md")]
    [InlineData("docs/reference/guarantees.md")]
    [InlineData("docs/internals/storage-format.md")]
    public void Page_names_existing_types(string page)
    {
        string text = File.ReadAllText(Path.Combine(RepositoryRoot.Path, page));
        var names = CodeName().Matches(text).Select(static match => match.Groups[1].Value);
        Assert.Empty(names.Except(s_types.Value));
    }

    private static IEnumerable<(string Page, string Target)> LinksOf(string page) =>
        Link().Matches(CodeBlock().Replace(File.ReadAllText(page), "")).Select(match => (Page: page, Target: match.Groups[1].Value))
            .Where(static link => !link.Target.Contains("://", StringComparison.Ordinal));

    private static bool Exists(string page, string target)
    {
        string[] parts = target.Split('#', 2);
        string path = parts[0].Length == 0 ? page : Path.Combine(Path.GetDirectoryName(page)!, parts[0]);
        return parts.Length == 1 ? Path.Exists(path) : File.Exists(path) && AnchorsOf(path).Contains(parts[1]);
    }

    // As GitHub makes them.
    private static IEnumerable<string> AnchorsOf(string page) =>
        Heading().Matches(CodeBlock().Replace(File.ReadAllText(page), "")).Select(static heading =>
            NotInAnchor().Replace(heading.Groups[1].Value.ToLowerInvariant(), "").Replace(' ', '-'));

    [GeneratedRegex(@"\]\(([^)\s]+)\)")]
    private static partial Regex Link();

    [GeneratedRegex("^#+ (.+)$", RegexOptions.Multiline)]
    private static partial Regex Heading();

    [GeneratedRegex(@"[^\w\- ]")]
    private static partial Regex NotInAnchor();

    [GeneratedRegex("^```.*?^```$", RegexOptions.Multiline | RegexOptions.Singleline)]
    private static partial Regex CodeBlock();

    [GeneratedRegex(" +# .*")]
    private static partial Regex Comment();

    [GeneratedRegex(@"\b(?:class|(?:record )?struct|record|interface|enum) (\w+)")]
    private static partial Regex TypeDeclaration();

    [GeneratedRegex("`([A-Z][A-Za-z]+)`")]
    private static partial Regex CodeName();
}
