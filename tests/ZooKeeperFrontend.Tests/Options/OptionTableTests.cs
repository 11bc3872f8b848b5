using System.Text.RegularExpressions;
using Coordination.Hosting.Options;

namespace Coordination.ZooKeeperFrontend.Tests.Options;

/// <summary>Compares docs/reference/options.md with the silo.</summary>
[Trait("Length", "long")]
public sealed partial class OptionTableTests
{
    private static readonly List<Row> s_rows =
    [
        .. RowShape().Matches(File.ReadAllText(Path.Combine(RepositoryRoot.Path, "docs", "reference", "options.md")))
            .Select(static match =>
                new Row(match.Groups["name"].Value, match.Groups["default"].Value, match.Groups["bounds"].Value)),
    ];

    [SiloFact(Timeout = 180_000)]
    public async Task Help_and_documentation_explain_all_options()
    {
        using var directory = new TemporaryDirectory();
        await using var command = SiloCommand.Start(["--help"], directory.Path);
        var (_, output, _) = await command.WaitAsync();
        var options = KnownOptions.All.Select(static option => $"{option}").Order(StringComparer.Ordinal).ToList();
        Assert.Equal(options, s_rows.Select(static row => row.Name).Order(StringComparer.Ordinal));
        var explained = Regex.Matches(output, @"^  (--\S+) \S+\n {6}\S+ \S+", RegexOptions.Multiline);
        Assert.Equal(options, explained.Select(static match => match.Groups[1].Value).Order(StringComparer.Ordinal));
        Assert.DoesNotMatch(@"`|\]\(|\*\*", output);
    }

    [Fact]
    public void Documentation_has_the_limits_and_defaults()
    {
        var numbers = s_rows.Where(static row => row.Bounds.Length > 0).ToList();
        Assert.True(numbers.Count > 15);
        foreach (var row in numbers)
        {
            // TLS options are checked only with a secure port.
            string[] port = row.Name.StartsWith("--tls-", StringComparison.Ordinal) ? ["--secure-client-port", "2281"] : [];
            Assert.EndsWith(
                $"must be a number from {row.Bounds}; the default is {row.Default.Split(' ')[0]}",
                RejectedOptions.MessageFor([row.Name, "no number", .. port]));
        }
    }

    [SiloTheory(Timeout = 180_000)]
    [InlineData("needs --tls-certificate with --tls-key, or --tls-key-store", "--tls-client-auth", "none")]
    [InlineData("must be set together", "--tls-certificate", "a.pem", "--tls-client-auth", "none")]
    [InlineData("requires --tls-trust", "--tls-certificate", "a.pem", "--tls-key", "a.key")]
    [InlineData("must be none, want or need", "--tls-client-auth", "perhaps")]
    [InlineData("is the same as", "--client-port", "2281", "--tls-key-store", "a.p12", "--tls-client-auth", "none")]
    public async Task Inconsistent_TLS_options_are_rejected(string expected, params string[] arguments)
    {
        using var directory = new TemporaryDirectory();
        await File.WriteAllTextAsync(directory.Combine("a.p12"), "");
        string line = await SiloCommand.ExpectRejectionAsync(["--secure-client-port", "2281", .. arguments], directory.Path);
        Assert.Contains(expected, line);
    }

    [SiloTheory(Timeout = 180_000)]
    [InlineData("missing.p12", "the TLS file missing.p12 does not exist")]
    [InlineData("there.p12", "cannot read the certificates of the secure client port: ")]
    public async Task Unreadable_certificate_stops_the_start_with_one_line(string file, string expected)
    {
        using var directory = new TemporaryDirectory();
        await File.WriteAllTextAsync(directory.Combine("there.p12"), "no key store");
        string line = await SiloCommand.ExpectRejectionAsync(
            [
                "--client-port", $"{FreePort.Take()}", "--http-port", "0", "--secure-client-port", $"{FreePort.Take()}",
                "--tls-key-store", file, "--tls-client-auth", "none",
            ],
            directory.Path);
        Assert.Contains(expected, line);
    }

    [GeneratedRegex(@"^\| `(?<name>--[a-z0-9-]+)` \| ?(?<default>[^|]*?) ?\| ?(?<bounds>[^|]*?) ?\|", RegexOptions.Multiline)]
    private static partial Regex RowShape();

    private sealed record Row(string Name, string Default, string Bounds);
}
