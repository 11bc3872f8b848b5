using System.Text;
using static Coordination.Tool.Tests.DataTesting;

namespace Coordination.Tool.Tests;

/// <summary>Data and ACLs that only some servers accept.</summary>
[Trait("Length", "long")]
public sealed class DataLimitTests(Servers servers)
{
    [Fact]
    public async Task Commands_write_large_znodes_with_the_limit_of_the_server()
    {
        await using var silo = await BackupSilo.StartAsync("--jute-max-buffer", "4194304");
        var run = await CoordinatingShell.RunAsync(silo.ConnectionString, """
            seq 300000 >large
            cat >commands <<'END'
            create /a --file large
            set /a --file large
            txn 'create /b --file large'
            cp /b /c
            mv /c /d
            mirror /d /e --yes
            export /e file.json
            rm /e
            import file.json
            END
            coordination shell --jute-max-buffer 0x400000 <commands >/dev/null
            coordination get /e | cmp - large && echo equal
            COORDINATION_JUTE_MAX_BUFFER=4194304 coordination cp /a /f
            coordination cp /a /g 2>&1 | grep -c 'request for /g is too long: .* --jute-max-buffer'
            coordination import file.json 2>&1 | grep -c 'line 2: /e needs a request of .* --jute-max-buffer'
            """);
        Assert.Empty(run.Error);
        Assert.Equal("equal\ncreated 1, updated 0, deleted 0, unchanged 0\n1\n1\n", run.Text);
    }

    [Fact]
    public async Task Commands_restore_the_largest_value_that_a_set_can_store()
    {
        await using var silo = await BackupSilo.StartAsync();
        var run = await CoordinatingShell.RunAsync(silo.ConnectionString, """
            head -c 1048553 /dev/zero | tr '\0' e >largest
            cat >commands <<'END'
            create /a small
            set /a --file largest
            mv /a /b
            export /b file.json
            rm /b
            END
            coordination shell <commands >/dev/null
            coordination import file.json --dry-run | grep -c 'e... and 1,046,553 more characters$'
            coordination import file.json >/dev/null
            coordination get /b | cmp -n 1048553 - largest && echo equal
            """);
        Assert.Empty(run.Error);
        Assert.Equal("1\nequal\n", run.Text);
    }

    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    public async Task Import_changes_nothing_if_the_server_rejects_the_length(ServerKind server)
    {
        byte[] file = Encoding.UTF8.GetBytes($"/oversized: a\n/oversized/b: {new string('x', 1_100_000)}\n");
        var run = await ToolRun.RunWithInputAsync(servers[server], file, "import", "-", "--jute-max-buffer", "4194304");
        Expect(2, run);
        Assert.Contains("line 2: the server closes the connection at the 1100000 bytes of /oversized/b", run.Error);
        Assert.Empty(await ReadAsync(servers[server], "/oversized"));
    }

    [Theory]
    [InlineData(ServerKind.Silo, "ip:10.0.0:r")]
    [InlineData(ServerKind.Silo, "wrold:anyone:r", "--dry-run")]
    [InlineData(ServerKind.ZooKeeper, "world:everyone:r")]
    [InlineData(ServerKind.ZooKeeper, "digest:ann:r")]
    public async Task Import_changes_nothing_if_the_server_rejects_an_acl(ServerKind server, string entry, params string[] options)
    {
        byte[] file = Encoding.UTF8.GetBytes($"/rejected: a\n/rejected/b: {{text: b, acl: ['ip:10.0.0.0/8:r', '{entry}']}}\n");
        var run = await ToolRun.RunWithInputAsync(servers[server], file, ["import", "-", .. options]);
        Expect(2, run);
        Assert.StartsWith($"coordination: standard input, line 2: the server rejects the ACL entry '{entry}'", run.Error);
        Assert.Empty(await ReadAsync(servers[server], "/rejected"));
    }
}
