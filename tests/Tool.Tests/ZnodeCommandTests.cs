using static Coordination.Tool.Tests.DataTesting;

namespace Coordination.Tool.Tests;

[Trait("Length", "long")]
public sealed class ZnodeCommandTests(Servers servers)
{
    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    public async Task Terminal_receives_no_control_characters(ServerKind server)
    {
        byte[] data = [.. "\e]0;title\a\u202e\t"u8, 0xff];
        await CreateAsync(servers[server], "/contr\u202eol", data);
        var run = await ToolRun.RunInTerminalAsync(servers[server], "", "coordination get /contr\u202eol; coordination ls /");
        Assert.Contains(@"\x1b]0;title\x07\u{202e}" + "\t" + @"\xff", run.Text);
        Assert.Contains(@"contr\u{202e}ol", run.Text);
        // .NET itself writes a sequence that sets the mode of the keypad.
        Assert.DoesNotContain("\e]", run.Text);
        Assert.DoesNotContain('\a', run.Text);
        Assert.DoesNotContain('\u202e', run.Text);
    }

    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    public async Task Recursive_removal_deletes_only_after_confirmation(ServerKind server)
    {
        await CreateAsync(servers[server], "/doomed", "/doomed/a", "/doomed/a/b");
        var withoutTerminal = await ToolRun.RunAsync(servers[server], "rm", "-r", "/doomed");
        Assert.Equal(2, withoutTerminal.ExitCode);
        Assert.Contains("--yes", withoutTerminal.Error);
        var rejected = await ToolRun.RunInTerminalAsync(servers[server], "n\\n", "coordination rm -r /doomed");
        Assert.Equal(1, rejected.ExitCode);
        Assert.Contains("(znodes: 3)", rejected.Text);
        Assert.Contains("/doomed/a/b b\n", await ReadAsync(servers[server], "/doomed"));
        var confirmed = await ToolRun.RunInTerminalAsync(servers[server], "y\\n", "coordination rm -r /doomed");
        Assert.Equal(0, confirmed.ExitCode);
        Assert.Empty(await ReadAsync(servers[server], "/doomed"));
    }

    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    public async Task Ephemeral_znode_exists_until_the_command_ends(ServerKind server)
    {
        var run = await ToolRun.RunShellAsync(
            servers[server],
            """
            set -m
            coordination create -s -e /present- x > path & until [ -s path ]; do sleep 0.1; done
            coordination get "$(cat path)"
            for _ in {1..9}; do kill -INT %1; done; wait %1; echo " $?"
            coordination stat "$(cat path)"; rm path
            """);
        Assert.Equal("x 130\n", run.Text);
        Assert.Contains("does not exist", run.Error);
    }

    [Fact]
    public async Task Pretty_data_is_indented_and_harmless()
    {
        string server = servers[ServerKind.Silo];
        await CreateAsync(server, "/json", "{\"节点\":[\"\u202e\"]}"u8.ToArray());
        Assert.Equal("{\n  \"节点\": [\n    \"\\u202E\"\n  ]\n}\n", (await ToolRun.RunAsync(server, "get", "/json", "--pretty")).Text);
        await CreateAsync(server, "/xml", "<?xml version='1.0'?>\n<a b='\u202e'>\n\n<c/></a>"u8.ToArray());
        var xml = await ToolRun.RunInTerminalAsync(server, "", "coordination get /xml --pretty");
        Assert.Contains("""
            <?xml version="1.0"?>
            <a b="\u{202e}">
              <c />
            </a>
            """, xml.Text.ReplaceLineEndings("\n"));
    }

    [Fact]
    public async Task Acl_for_the_own_identity_needs_one()
    {
        var run = await ToolRun.RunAsync(servers[ServerKind.Silo], "create", "/nobodys", "--acl", "auth::cdrwa");
        Expect(1, run);
        Assert.Contains("'auth::' needs an identity, such as --digest", run.Error);
    }

    [Fact]
    public async Task Data_that_exceeds_a_request_is_rejected()
    {
        var run = await ToolRun.RunShellAsync(servers[ServerKind.Silo], """
            coordination set / --file - </dev/zero; echo $?
            coordination set / --file /dev/zero; echo $?
            head -c 1048575 /dev/zero | coordination set / --file -; echo $?
            """);
        Assert.Equal("1\n1\n1\n", run.Text);
        string[] errors = run.Error.TrimEnd().Split('\n');
        Assert.Equal(
            [
                "coordination: the data is too long: a request has at most 1048575 bytes; "
                + "if the servers allow more, give their jute.maxbuffer with --jute-max-buffer",
            ],
            errors[..2].Distinct());
        Assert.StartsWith("coordination: the request for / is too long: ", errors[2]);
    }

    [Theory]
    [InlineData("INT", 130)]
    [InlineData("TERM", 143)]
    public async Task Reading_standard_input_ends_by_a_signal(string signal, int exitCode)
    {
        // The pipe has room for 64 KB, so the rest is written when the program reads.
        var run = await CoordinatingShell.RunAsync(servers[ServerKind.Silo], $$"""
            env --default-signal=INT coordination set / --file - \
              < <(head -c 100000 /dev/zero; echo >begun; until [ -e ended ]; do sleep 0.1; done) &
            until [ -e begun ]; do sleep 0.1; done
            kill -{{signal}} $!
            wait $!
            echo "exit code $?" | tee ended
            wait
            """);
        Assert.Equal($"exit code {exitCode}\n", run.Text);
    }

    [Fact]
    public async Task Missing_server_has_an_exit_code()
    {
        var run = await ToolRun.RunAsync($"127.0.0.1:{FreePort.Take()}", "ls", "/", "--timeout", "0.2");
        Expect(6, run);
        Assert.StartsWith("coordination: no connection", run.Error);
    }
}
