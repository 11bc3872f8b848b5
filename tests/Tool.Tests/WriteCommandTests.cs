using static Coordination.Tool.Tests.DataTesting;

namespace Coordination.Tool.Tests;

/// <summary><c>edit</c>.</summary>
[Trait("Length", "long")]
public sealed class WriteCommandTests(Servers servers)
{
    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    public async Task Editor_changes_the_data_unless_another_client_has(ServerKind server)
    {
        await CreateAsync(servers[server], "/edited", "host=db1"u8.ToArray());
        var run = await CoordinatingShell.RunAsync(servers[server], """
            export TMPDIR=$PWD SHELL=/bin/bash
            edit() { EDITOR="$1" script --quiet --return --command 'coordination edit /edited' /dev/null; echo "exit code $?"; }
            cat >editor <<'EDITOR'
            # As most editors do, it ends the last line.
            sed -e s/db1/db2/ -e '$a\' $1 >new; cat new >$1
            EDITOR
            edit 'bash editor'
            edit 'bash editor'
            edit false
            rm -r coordination-edit-*
            edit 'coordination set /edited theirs; echo mine >'
            cat coordination-edit-*/edited
            """);
        Assert.Matches(
            """
            exit code 0
            /edited was not changed.
            exit code 0
            coordination: the editor has ended with the exit code 1, so nothing was changed. Your text is in /\S+/edited
            exit code 1
            coordination: another client has changed /edited meanwhile. Your text is in /\S+/edited
            exit code 4
            mine
            """.ReplaceLineEndings(@"[^/]*?"),
            run.Text);
        Assert.Equal("/edited theirs\n", await ReadAsync(servers[server], "/edited"));
    }

    [Fact]
    public async Task Editor_asks_before_it_saves_data_that_is_no_longer_valid()
    {
        string silo = servers[ServerKind.Silo];
        await CreateAsync(silo, "/valid", "[1,\n2]"u8.ToArray());
        using var folder = new TemporaryDirectory();
        string edit = $"TMPDIR={folder.Path} EDITOR=\"sed -i s/2/x/\" coordination edit /valid";

        var declined = await ToolRun.RunInTerminalAsync(silo, @"n\n", edit);
        Assert.Contains("valid JSON, and no longer is. Line 2: 'x' is an invalid start of a value. Save it anyway?", declined.Text);
        Assert.Equal(1, declined.ExitCode);
        Assert.Equal("[1,\nx]", File.ReadAllText(Directory.GetFiles(folder.Path, "valid", SearchOption.AllDirectories).Single()));
        Assert.Equal("[1,\n2]", (await ToolRun.RunAsync(silo, "get", "/valid")).Text.TrimEnd());

        Assert.Equal(0, (await ToolRun.RunInTerminalAsync(silo, @"y\n", edit)).ExitCode);
        Assert.Equal("[1,\nx]", (await ToolRun.RunAsync(silo, "get", "/valid")).Text.TrimEnd());
    }
}
