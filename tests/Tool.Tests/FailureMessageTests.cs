using static Coordination.Tool.Tests.DataTesting;

namespace Coordination.Tool.Tests;

/// <summary>Errors name their cause and their object.</summary>
[Trait("Length", "long")]
public sealed class FailureMessageTests(Servers servers)
{
    [Fact]
    public async Task Missing_and_wrong_logins_are_named()
    {
        using var folder = new TemporaryDirectory();
        await File.WriteAllTextAsync(folder.Combine("users"), "ann:secret\n");
        await using var silo = await BackupSilo.StartAsync(
            "--sasl-users-file", folder.Combine("users"), "--session-require-client-sasl-auth", "true");
        var missing = await ToolRun.RunAsync(silo.ConnectionString, "ls", "/");
        Expect(5, missing);
        Assert.StartsWith("coordination: the server requires a login; use --sasl", missing.Error);
        var wrong = await ToolRun.RunAsync(silo.ConnectionString, "ls", "/", "--sasl", "ann:guess");
        Expect(5, wrong);
        Assert.Equal("coordination: the login with --sasl has failed: rejected credentials\n", wrong.Error);
    }

    [Theory]
    [InlineData("true | TMPDIR=/missing coordination import -", "cannot use the temporary folder /missing/ (TMPDIR): no such file")]
    [InlineData("coordination export / /missing/a.yaml", "cannot create /missing/a.yaml in /missing: no such file or folder")]
    [InlineData("coordination import /etc", "cannot read /etc: it is a folder")]
    [InlineData("coordination set /a --file /missing", "cannot read /missing: no such file or folder")]
    public async Task Files_and_folders_that_cannot_be_used_are_named(string line, string message)
    {
        var run = await ToolRun.RunShellAsync(servers[ServerKind.Silo], line);
        Expect(1, run);
        Assert.StartsWith($"coordination: {message}", run.Error);
    }

    [Fact]
    public async Task Edit_names_a_missing_temporary_folder()
    {
        var run = await ToolRun.RunInTerminalAsync(servers[ServerKind.Silo], "", "TMPDIR=/missing coordination edit /");
        Assert.Contains("cannot use the temporary folder /missing/ (TMPDIR)", run.Text);
    }
}
