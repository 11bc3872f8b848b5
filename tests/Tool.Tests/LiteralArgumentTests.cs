using static Coordination.Tool.Tests.DataTesting;

namespace Coordination.Tool.Tests;

/// <summary>Paths and data that have a meaning for other programs.</summary>
[Trait("Length", "long")]
public sealed class LiteralArgumentTests(Servers servers)
{
    private string Silo => servers[ServerKind.Silo];

    [Fact]
    public async Task Help_options_of_Windows_and_response_files_are_paths_and_data()
    {
        await CreateAsync(Silo, "/literal");
        var run = await CoordinatingShell.RunAsync($"{Silo}/literal", """
            coordination shell <<'END'
            create /h /?
            create /? @file
            create /h:1 old
            set /h:1 /h
            txn 'create /t /h' 'check /h' 'create /u -- -h'
            get /h
            END
            """);
        Assert.Equal(("/h\n/?\n/h:1\n/t\n/u\n/?", ""), (run.Text, run.Error));
        Assert.Equal(
            "/literal literal\n/literal/? @file\n/literal/h /?\n/literal/h:1 /h\n/literal/t /h\n/literal/u -h\n",
            await ReadAsync(Silo, "/literal"));
    }

    [Theory]
    [InlineData(0, "/?")]
    [InlineData(0, "set", "-h")]
    [InlineData(0, "get", "/a", "--help")]
    [InlineData(2, "set", "/a", "-h")]
    [InlineData(2, "lock", "/a", "df", "-h")]
    public async Task Help_is_no_success_if_the_option_may_be_data(int exitCode, params string[] arguments)
    {
        var run = await ToolRun.RunAsync(Silo, arguments);
        Expect(exitCode, run);
        Assert.Contains("Usage:", run.Text);
    }

    [Fact]
    public async Task Dash_is_stored_with_a_warning_if_input_is_piped()
    {
        await CreateAsync(Silo, "/dash");
        var run = await ToolRun.RunAsync(Silo, "set", "/dash", "-");
        Expect(0, run);
        Assert.Contains("'--file -' reads standard input", run.Error);
        Assert.Equal("/dash -\n", await ReadAsync(Silo, "/dash"));
        Assert.Empty((await ToolRun.RunAsync(Silo, "set", "/dash", "--", "-")).Error);
    }
}
