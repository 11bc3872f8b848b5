using static Coordination.Tool.Tests.DataTesting;

namespace Coordination.Tool.Tests;

/// <summary><c>edit</c>.</summary>
[Trait("Length", "long")]
public sealed class WriteCommandTests(Servers servers) : IClassFixture<Servers>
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
}
