namespace Coordination.Tool.Tests;

[Trait("Length", "long")]
public sealed class CoordinatingTerminalTests(Servers servers)
{
    private const string Setup = """
        export XDG_DATA_HOME=$PWD/data
        start() {
          terminal new-session -d -s "$1" -x 100 -y 40 'coordination shell; echo "exit code $?"; sleep 60'
          expect '^coordination>$'
        }

        """;

    private const string DecodeHistory =
        """while read -r line; do echo "$line" | base64 -d; echo; done <data/coordination/history""";

    [Fact]
    public async Task Shell_completes_words_and_lists_candidates()
    {
        await RunAsync(ServerKind.ZooKeeper, """
            coordination create /typed/only/leaf found -p
            start first
            text 'get /typed/o'; key Tab; expect 'get /typed/only$'
            text '/l'; key Tab; expect 'get /typed/only/leaf$'; key Enter; expect '^found$'
            text sta; key Tab; expect '> stat$'; key Tab; expect 'status'; key Down; expect '>status'; key Tab; expect '> status$'
            key C-u; text 'get x'; expect '> get x$'; key C-w
            text '/typed/only/leaf'; key C-a; text '#'; expect '#get /typed/only/leaf$'
            """);
    }

    [Fact]
    public async Task Shell_keeps_its_history_in_a_private_file()
    {
        await RunAsync("""
            start first
            text 'ls /missing'; key Enter; expect '^coordination: /missing does not exist$'
            key Up; expect '> ls /missing$'; key C-u; key C-d; expect '^exit code 3$'
            [[ $(stat -c %a data/coordination/history) == 600 ]] || { stat data/coordination/history; exit 1; }
            # A server that exits with its last session may still take the next command, and lose it.
            terminal set-option -s exit-empty off; terminal kill-session
            start second
            key Up; expect '> ls /missing$'
            """);
    }

    [Fact]
    public async Task Shell_uses_passwords_but_does_not_store_them()
    {
        await RunAsync($"""
            coordination create /hidden found --acl auth::r --digest ann:tiger
            start first
            text 'get /hidden --digest ann:tiger'; key Enter; expect '^found$'
            key Up; expect '> get /hidden --digest ann:\*\*\*$'; key Up; key Enter; expect 'Replace \*\*\* with the password'
            text 'ls / --sasl=cancelled:tiger'; expect 'tiger'; key C-c; expect 'cancelled:\*\*\*'
            text exit; key Enter; expect '^exit code'
            {DecodeHistory} >stored
            grep -q 'get /hidden' stored && ! grep tiger stored
            """);
    }

    [Fact]
    public async Task History_keeps_all_of_a_line_but_its_passwords()
    {
        (string Typed, string Stored)[] lines =
        [
            ("ls --digest 'ann:a tiger' --digest=bob:tiger:2", "ls --digest ann:*** --digest=bob:***"),
            ("--sasl:ann:tiger set /a ''", "--sasl:ann:*** set /a ''"),
            ("ls -digets ann:tiger --sasl tiger", "ls -digets ann:*** --sasl ***"),
            ("acl /a digest:ann:tiger:rw world:anyone:r", "acl /a digest:ann:***:rw world:anyone:r"),
            ("backup --database \"Host=db;Password='a;tiger'\"", "backup --database Host=db;Password=***"),
            ("backup --database postgresql://app:a@tiger@db/a", "backup --database postgresql://app:***@db/a"),
            ("backup  'a b' --all --database postgresql://app@db:1/a", "backup  'a b' --all --database postgresql://app@db:1/a"),
        ];
        // The shell stores a comment like a command, but does not run it.
        await RunAsync($"""
            start first
            while read -r line; do text "$line"; key Enter; expect '^coordination>$'; done <<'END'
            {string.Join('\n', lines.Select(static line => $"# {line.Typed}"))}
            END
            text exit; key Enter; expect '^exit code'
            diff <({DecodeHistory}) - <<'END'
            {string.Join('\n', lines.Select(static line => $"# {line.Stored}"))}
            exit
            END
            """);
    }

    [Theory]
    [InlineData(FileCalls.Read, "key x; expect 'continuing without the history'")]
    [InlineData(FileCalls.Write, "text 'ls /a'; key Enter; expect '/a does not exist'; expect '^coordination>$'; "
        + "text 'ls /b'; key Enter; expect 'continuing without the history'")]
    [InlineData(FileCalls.Write, "")]
    public async Task Shell_reports_a_failing_history_and_continues(FileCalls call, string before)
    {
        using var disk = new FaultInjection();
        disk.Fail(call, "*/coordination/history");
        await RunAsync($"""
            mkdir -p data/coordination; echo bHM= >data/coordination/history
            export {string.Join(' ', disk.Environment.Select(static variable => $"{variable.Key}='{variable.Value}'"))}
            start first
            {before}
            expect '^coordination>$'; text exit; key Enter; expect '^exit code [03]$'; expect 'warning: .* the history'
            """);
    }

    [Fact]
    public async Task Ctrl_C_ends_the_line_or_the_command_but_not_the_shell()
    {
        await RunAsync("""
            start first
            text 'rm -r /'; key C-c; expect '^coordination>$'
            text 'lock /interrupted -- coordination lock /interrupted -- true'; key Enter
            expect '^Waiting for the lock /interrupted'; key C-c
            text 'stat /'; key Enter; expect '^path  *\/$'
            text exit; key Enter; expect '^exit code 0$'
            """);
    }

    [Fact]
    public async Task Shell_runs_the_lines_that_were_typed_during_a_command()
    {
        await RunAsync("""
            coordination create /preceding -p
            start first
            text 'lock /busy -- sh -c "echo begun; until [ -e typed ]; do sleep 0.1; done"'; key Enter; expect '^begun$'
            text 'set /preceding new'; key Enter; text 'get /preceding'; key Enter; text 'get /prec'; touch typed
            expect '^new'; expect '> get \/prec$'; key Tab; expect '> get \/preceding$'
            """);
    }

    [Fact]
    public async Task Ctrl_C_ends_a_question_without_taking_the_next_line()
    {
        await RunAsync("""
            coordination create /question/child -p
            start first
            text 'rm -r /question'; key Enter; expect 'y/N'; text y; key C-c; expect '^coordination>$'
            text 'stat /question'; key Enter; expect '^path  *\/question$'
            text 'set /question --file -'; key Enter; expect Ctrl-D; text typed; expect '^typed$'; key C-c; expect '^coordination>$'
            text 'stat /question/child'; key Enter; expect '^path  *\/question\/child$'
            """);
    }

    [Fact]
    public async Task Data_is_typed_until_ctrl_D()
    {
        await RunAsync("""
            coordination create /typed-data -p
            start first
            text 'set /typed-data --file -'; key Enter; expect Ctrl-D
            text 'one'; key Enter; text '2x'; key BSpace; key Enter; key C-d; expect '^coordination>$'; text 'stat /typed-data'; key Enter; expect '^dataLength  *6$'
            """);
    }

    [Fact]
    public async Task Sigterm_ends_the_command_and_the_shell()
    {
        await RunAsync("""
            start first
            text 'lock /terminated -- sh -c "kill -TERM \$PPID; exec sleep 50"'; key Enter; expect '^exit code 143$'
            """);
    }

    private Task RunAsync(string script) => RunAsync(ServerKind.Silo, script);

    private Task RunAsync(ServerKind server, string script) => TerminalShell.RunAsync(servers[server], Setup + script);
}
