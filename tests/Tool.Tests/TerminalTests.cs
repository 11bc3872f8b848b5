namespace Coordination.Tool.Tests;

[Trait("Length", "long")]
public sealed class TerminalTests
{
    private const string Commands = """
        create /terminal/a text --parents
        ls /terminal
        ls -l /terminal
        tree /terminal
        get /terminal/a
        stat /terminal/a
        set /terminal/a new
        edit /terminal/a
        txn "check /terminal" "set /terminal/a new"
        acl /terminal/a
        quota /terminal --count 100
        quota /terminal
        find /terminal
        grep new /terminal
        du /terminal
        export /terminal all.yaml
        import all.yaml
        diff all.yaml
        cp /terminal /terminal-copy
        mirror /terminal /terminal-copy --yes
        mv /terminal-copy /terminal-moved --accept-loss
        rm -r /terminal-moved --yes
        watch /terminal --count 1
        rm /terminal/a
        locks /terminal
        leaders /terminal
        sessions
        status
        lock /terminal/lock -- true
        elect /terminal/leader -- true
        completion bash
        backup file --digest super:secret
        inspect file
        verify file
        restore file --data-dir data --wait 0
        migrate check zoo.cfg
        """;

    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    public async Task Commands_work_in_a_terminal(ServerKind kind)
    {
        await using var silo = kind == ServerKind.Silo ? await BackupSilo.StartAsync() : null;
        await using var zooKeeper = silo is null
            ? await SiloProcess.StartAsync(new SiloOptions { Command = ApacheZooKeeper.Command }) : null;
        await TerminalShell.RunAsync(silo?.ConnectionString ?? zooKeeper!.HostAndPort, $$"""
            export EDITOR=true
            echo ssl.ocsp=true > zoo.cfg
            cat > commands <<'END'
            {{Commands}}
            END
            cat > all <<'END'
            while read -r line; do
              [[ $line != watch* ]] || until sleep 1; [[ -e watched ]]; do coordination set /terminal/a watched; done &
              eval "coordination $line" </dev/tty 2>errors; code=$?
              [[ $line != watch* ]] || { touch watched; wait; }
              ((code == 0)) || echo "$code $line: $(head -1 errors)" >> failed
              touch "ended-$((++number))"
            done < commands
            END
            terminal new-session -d -x 150 -y 50 'bash all'
            for number in $(seq "$(wc -l < commands)"); do exists "ended-$number"; done
            # The check finds an unsupported setting.
            [[ $(cat failed) == '4 migrate check zoo.cfg: ' ]] || { cat failed; exit 1; }
            """);
        if (zooKeeper is not null)
            await MoveAsync(zooKeeper);
    }

    private static async Task MoveAsync(SiloProcess zooKeeper)
    {
        await zooKeeper.KillAsync();
        int port = FreePort.Take();
        await TerminalShell.RunAsync($"127.0.0.1:{port}", $$"""
            shell
            line 'coordination migrate import {{zooKeeper.DataDirectory}} --data-dir data; echo "import $?"'; expect 'import 0'
            line 'coordination migrate verify {{zooKeeper.DataDirectory}} --data-dir data'; expect 'znodes are equal'
            line 'coordination migrate export back --data-dir data'; expect 'exported up to'
            line 'coordination serve --client-port {{port}} --http-port 0 --data-dir data; echo "serve $?"'
            coordination stat /terminal --timeout 60 >/dev/null || exit 1
            key C-c; expect 'serve 0'
            """);
    }
}
