namespace Coordination.Tool.Tests;

[Trait("Length", "long")]
public sealed class CoordinatingInteroperationTests(Servers servers)
{
    private const string TryKazooLock = """
        import os
        from kazoo.client import KazooClient

        client = KazooClient(hosts=os.environ["COORDINATION_SERVERS"])
        client.start()
        lock = client.Lock("/with-kazoo", extra_lock_patterns=["-lock-"])
        print(lock.acquire(blocking=False))
        """;

    [Fact]
    public async Task Kazoo_respects_the_lock_if_it_knows_the_pattern()
    {
        var run = await CoordinatingShell.RunAsync(servers[ServerKind.ZooKeeper], $$"""
            cat >try.py <<'PROGRAM'
            {{TryKazooLock}}
            PROGRAM
            coordination lock /with-kazoo -- /usr/bin/python3 try.py
            /usr/bin/python3 try.py
            """);
        Assert.Equal("False\nTrue\n", run.Text);
    }

    [Fact]
    public async Task Locks_warns_when_kazoo_holds_a_held_lock_too()
    {
        var run = await CoordinatingShell.RunAsync(servers[ServerKind.Silo], $$"""
            cat >both.py <<'PROGRAM'
            import os, subprocess
            from kazoo.client import KazooClient

            client = KazooClient(hosts=os.environ["COORDINATION_SERVERS"])
            client.start()
            print(client.Lock("/mixed").acquire(blocking=False), flush=True)
            subprocess.run("{{ToolRun.CommandLine}} locks /mixed >/dev/null", shell=True, check=True)
            PROGRAM
            coordination lock /mixed -- /usr/bin/python3 both.py 2>&1
            """);
        Assert.StartsWith("True\n", run.Text);
        Assert.Contains("warning: /mixed may have 2 holders at once: Curator's lock and kazoo's lock ignore", run.Text);
    }

    [Fact]
    public async Task Status_asks_by_tls()
    {
        var (certificate, key) = servers.TlsFiles;
        string[] options = ["--tls-ca", servers.AuthorityFile, "--tls-cert", certificate, "--tls-key", key];
        var run = await ToolRun.RunAsync(servers.Tls, ["status", .. options]);
        Assert.True(run.ExitCode == 0, run.Error);
        Assert.Contains("standalone", run.Text);
        Assert.Equal(6, (await ToolRun.RunAsync(servers.Tls, "status", "--tls")).ExitCode);
    }
}
