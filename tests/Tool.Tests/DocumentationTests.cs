using System.Text.Json;
using System.Text.RegularExpressions;

namespace Coordination.Tool.Tests;

[Trait("Length", "long")]
public sealed partial class DocumentationTests(Servers servers, CoordinatingServers own)
    : IClassFixture<CoordinatingServers>
{
    private const string UnknownTypes = "coordination: warning: the server does not report the types of znodes, so any containers "
        + "and znodes with a time to live become persistent\n";

    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    public Task Examples_print_what_the_documentation_shows(ServerKind server) => CoordinatingShell.CheckExamplesAsync(
        "docs/reference/tool.md", server == ServerKind.Silo ? own.Silo : servers[server], WithoutVariables);

    [Fact]
    public async Task Admin_server_knows_the_addresses_of_clients()
    {
        var run = await CoordinatingShell.RunAsync(
            own.Silo, $"coordination lock /admin -- coordination locks /admin --admin-port {own.AdminPort} -o json");
        Assert.Equal("", run.Error);
        Assert.StartsWith("127.0.0.1:", JsonDocument.Parse(run.Text).RootElement[0].GetProperty("address").GetString());
    }

    private static string WithoutVariables(string output)
    {
        output = output.Replace(UnknownTypes, "");
        string text = Number().Replace(Time().Replace(ClientColumn().Replace(output, ""), "TIME"), "N").Trim('\n');
        // In tables with addresses, the width of the columns differs between runs, too.
        return Address().IsMatch(text) ? Spaces().Replace(Address().Replace(text, "ADDRESS"), "  ") : text;
    }

    [GeneratedRegex(@"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z")]
    private static partial Regex Time();

    [GeneratedRegex(@"127\.0\.0\.1:\d+")]
    private static partial Regex Address();

    [GeneratedRegex(@"0x[0-9a-f]+|(?<=token )\d+|\d+(?= +[\d.]+ ms)|[\d.]+ ms")]
    private static partial Regex Number();

    // Apache ZooKeeper has no names of clients.
    [GeneratedRegex(@"  +(CLIENT|coordination@\S+:\d+)$", RegexOptions.Multiline)]
    private static partial Regex ClientColumn();

    [GeneratedRegex("  +")]
    private static partial Regex Spaces();
}
