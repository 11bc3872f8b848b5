using System.Text;
using static Coordination.Tool.Tests.DataTesting;

namespace Coordination.Tool.Tests;

[Trait("Length", "long")]
public sealed class CoordinatingCompletionTests(Servers servers)
{
    // What each line becomes. All are completed by one shell.
    private static readonly (string Line, string Candidates)[] s_completions =
    [
        ("sta", "stat|status"),
        ("ls --lo", "--long"),
        ("ls -o ", "json|text"),
        ("completion p", "powershell"),
        ("ls /completed/on", @"/completed/one|/completed/one\ more"),
        ("ls --servers SERVER/completed /tw", "/two:2"),
        ("ls /completed/two:", "2"),
        ("ls /missing/x", ""),
        ("create /completed/one --file ", ""),
    ];

    [Fact]
    public async Task Bash_completes_commands_options_and_znodes()
    {
        string server = servers[ServerKind.Silo];
        string[] names = ["one", "one more", "two:2", "hid\u202eden"];
        await CreateAsync(server, ["/completed", .. names.Select(static name => $"/completed/{name}")]);
        string lines = string.Concat(s_completions.Select(completion => completion.Line.Replace("SERVER", server) + '\n'));
        var run = await CoordinatingShell.RunAsync(server, $$"""
            source <(coordination completion bash)
            while IFS= read -r line; do
              COMP_LINE="coordination $line" COMP_POINT=${#COMP_LINE}
              _coordination 2>/dev/null
              (IFS='|'; echo "$line: ${COMPREPLY[*]}")
            done <<'LINES'
            {{lines}}LINES
            """);
        string expected = string.Concat(s_completions.Select(static completion => $"{completion.Line}: {completion.Candidates}\n"));
        Assert.Equal(expected, run.Text.Replace(server, "SERVER"));
    }

    [Theory]
    [InlineData("bash", "bash --norc", "source <(coordination completion bash)")]
    [InlineData("zsh", "zsh -f", "autoload -U compinit; compinit -u -D; source <(coordination completion zsh)")]
    [InlineData("fish", "fish --no-config", "coordination completion fish | source")]
    public async Task Tab_key_completes_a_znode_in_other_shells(string shell, string command, string setup)
    {
        string server = servers[ServerKind.ZooKeeper];
        await CreateAsync(server, $"/{shell}", $"/{shell}/child");
        await TerminalShell.RunAsync(server, $$"""
            type {{shell}} >/dev/null || exit 127
            terminal new-session -d -x 150 -y 40 '{{command}}'
            line '{{setup}}; printf "is %d" 42'; expect '^is 42'
            terminal send-keys -l 'coordination stat /{{shell}}/c'; expect '/{{shell}}/c'; key Tab; expect '/{{shell}}/child'
            key Enter; expect '^path  *\/{{shell}}\/child'
            """);
    }

    [Fact]
    public async Task PowerShell_completes_commands_and_quotes_znodes()
    {
        string server = servers[ServerKind.Silo];
        await CreateAsync(server, "/pwsh", "/pwsh/one", "/pwsh/one's $more");
        var run = await CoordinatingShell.RunAsync(server, """
            cat > complete.ps1 <<'END'
            coordination completion powershell | Out-String | Invoke-Expression
            foreach ($line in 'sta', 'ls --lo', 'ls -o ', 'ls /pwsh/o') {
                $line = "echo 1; coordination $line"
                (TabExpansion2 $line $line.Length).CompletionMatches.CompletionText -join '|'
            }
            END
            POWERSHELL_TELEMETRY_OPTOUT=1 POWERSHELL_UPDATECHECK=Off pwsh -NoProfile -NonInteractive -File complete.ps1
            """);
        if (run.ExitCode == 127)
            throw new MissingProgramException("pwsh", "PowerShell", installer: "dotnet tool install --global");
        Assert.Equal("stat|status\n--long\njson|text\n/pwsh/one|'/pwsh/one''s $more'\n", run.Text + run.Error);
    }

    [Fact]
    public async Task Shell_runs_the_commands_of_a_file()
    {
        var run = await ToolRun.RunWithInputAsync(
            "127.0.0.1:1", "create '/from file' \"a 'b'\"\n\n# a comment\nget /from\\ file\nstat /missing\n"u8.ToArray(),
            "shell", "--servers", servers[ServerKind.ZooKeeper]);
        Assert.Equal("/from file\na 'b'", run.Text);
        Assert.Equal("coordination: /missing does not exist\nThe script has stopped at line 5.\n", run.Error);
        Assert.Equal(3, run.ExitCode);
    }

    [Fact]
    public async Task Cd_chooses_where_relative_paths_begin()
    {
        await CreateAsync(servers[ServerKind.Silo], "/folder", "/folder/inner", "/folder/inner/leaf", "/folder/other");
        var run = await ToolRun.RunWithInputAsync(
            servers[ServerKind.Silo],
            "cd folder/inner\nls\ncreate new\ncd ..\nls\nget ../folder/other\nls inner\n"u8.ToArray(), "shell");
        Assert.Equal("leaf\n/folder/inner/new\ninner\nother\notherleaf\nnew\n", run.Text);
        Assert.Equal("", run.Error);
    }

    [Theory]
    [InlineData("cd missing", 3, "/missing does not exist")]
    [InlineData("get missing", 3, "/missing does not exist")]
    [InlineData("set not-meant 'open", 2, "the quote ' is not closed")]
    [InlineData(@"set not-meant 'it'\''s'", 2, "a word continues with a further quote")]
    [InlineData("set not-meant -f -", 2, "standard input has the script")]
    [InlineData("import -", 2, "standard input has the script")]
    [InlineData("serve", 2, "'serve' cannot be run in the shell")]
    public async Task Script_ends_at_its_first_error(string line, int exitCode, string error)
    {
        string root = $"/stopped-{Guid.NewGuid():n}";
        await CreateAsync(servers[ServerKind.Silo], root, $"{root}/not-meant");
        var run = await ToolRun.RunWithInputAsync(
            servers[ServerKind.Silo] + root, Encoding.UTF8.GetBytes($"# it's a comment\n{line}\nrm not-meant\n"), "shell");
        Assert.Equal(exitCode, run.ExitCode);
        Assert.StartsWith($"coordination: {error}", run.Error);
        Assert.NotEmpty(await ReadAsync(servers[ServerKind.Silo], $"{root}/not-meant"));
    }

    [Theory]
    [InlineData("shell", "utf-8")]
    [InlineData("shell", "utf-16")]
    [InlineData("txn", "utf-8")]
    [InlineData("txn", "utf-16BE")]
    public async Task Script_may_have_a_byte_order_mark(string command, string encodingName)
    {
        var encoding = Encoding.GetEncoding(encodingName);
        string path = $"/{command}-{encodingName}";
        byte[] script = [.. encoding.Preamble, .. encoding.GetBytes($"create {path}\r\n# a comment\r\ncreate {path}/grün\r\n")];
        var run = await ToolRun.RunWithInputAsync(servers[ServerKind.Silo], script, command);
        Assert.Equal((0, $"{path}\n{path}/grün\n"), (run.ExitCode, run.Text));
    }

    [Theory]
    [InlineData("shell")]
    [InlineData("txn")]
    public async Task Script_ends_at_a_command_that_cannot_be_decoded(string command)
    {
        byte[] script = Encoding.Latin1.GetBytes("# grün\ncreate /latin grün\ncreate /after-latin\n");
        var run = await ToolRun.RunWithInputAsync(servers[ServerKind.Silo], script, command);
        Assert.Equal((2, ""), (run.ExitCode, run.Text));
        Assert.Contains("standard input has a character that is not UTF-8", run.Error);
    }

    [Theory]
    [InlineData("""{"leader":2,"isr":["a"]}""", """{"leader":2,"isr":["a"]}""")]
    [InlineData("it's", "it's")]
    [InlineData(@"C:\new\ folder\\", @"C:\new folder\")]
    [InlineData(@"'\a \\'", @"\a \\")]
    [InlineData(""" "C:\new \"x\" \$y \\ \`z\`" """, """C:\new "x" $y \ `z`""")]
    public async Task Word_is_stored_as_it_was_meant(string word, string data)
    {
        foreach (string command in (string[])["shell", "txn"])
        {
            string path = $"/word-{Guid.NewGuid():n}";
            byte[] line = Encoding.UTF8.GetBytes($"create {path} {word} --acl='world:anyone:rd'\n");
            Assert.Equal(0, (await ToolRun.RunWithInputAsync(servers[ServerKind.Silo], line, command)).ExitCode);
            Assert.Equal(data, (await ToolRun.RunAsync(servers[ServerKind.Silo], "get", path)).Text);
        }
    }

    [Theory]
    [InlineData("INT", 130)]
    [InlineData("TERM", 143)]
    public async Task Script_of_shell_ends_by_a_signal(string signal, int exitCode)
    {
        string kept = $"/kept-{signal}";
        await CreateAsync(servers[ServerKind.Silo], kept);
        // The interrupted program ends with the exit code 0.
        var run = await CoordinatingShell.RunAsync(servers[ServerKind.Silo], $$"""
            echo "trap 'exit 0' INT TERM; echo >begun; while true; do sleep 0.1; done" >program
            printf '%s\n' 'lock /script-{{signal}} -- bash program' 'rm {{kept}}' >script
            env --default-signal=INT coordination shell <script &
            until [ -e begun ]; do sleep 0.1; done
            kill -{{signal}} $!
            wait $!
            echo "exit code $?"
            """);
        Assert.Equal($"exit code {exitCode}\n", run.Text);
        Assert.NotEmpty(await ReadAsync(servers[ServerKind.Silo], kept));
    }
}
