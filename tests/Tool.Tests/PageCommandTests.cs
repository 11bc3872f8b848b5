using Coordination.Client;
using Coordination.Client.Recipes;
using static Coordination.Testing.DocumentationPage;

namespace Coordination.Tool.Tests;

/// <summary>Runs the commands of the manual that are printed without their output, and checks their effect.</summary>
[Trait("Length", "release")]
[Trait("Part", "examples")]
public sealed class PageCommandTests(Servers servers)
{
    private const string Alerts = "docs/operate/alerts.md";
    private const string Backup = "docs/operate/backup.md";
    private const string CommandLine = "docs/reference/tool.md";
    private const string Console = "docs/operate/console.md";
    private const string Jobs = "docs/develop/jobs.md";
    private const string Security = "docs/operate/security.md";

    private const string Setup = """
        set -e
        await() { until "$@" >/dev/null 2>&1; do sleep 0.2; done; }
        """;

    [Theory]
    [InlineData("docs/reference/options.md", "--client-address 0.0.0.0", "coordination ls / --servers 127.0.0.2:2181", "zookeeper")]
    [InlineData(
        Backup, "--backup-interval",
        "coordination create /a; await sh -c 'ls backups/*.backup'; coordination verify backups/*.backup", "6 znodes")]
    [InlineData(
        Backup, "--backup-changes", "coordination create /a; await sh -c 'ls backups/*.backup'; coordination verify backups",
        "6 znodes")]
    [InlineData(Security, "--silo-tls true", "coordination ls /", "zookeeper")]
    public async Task Silo_starts_with_the_printed_options(string page, string part, string check, string expected) =>
        Assert.Contains(expected, await RunWithOwnSiloAsync(await ReadBlockAsync(page, part), check));

    [Fact]
    public async Task User_of_the_console_writes_through_the_HTTP_API()
    {
        string output = await RunWithOwnSiloAsync(await ReadBlockAsync(Console, "echo 'admin:"), $$"""
            curl() { command curl --fail-with-body "$@"; }
            {{await ReadBlockAsync(Console, "api=http")}}
            coordination ls /
            """);
        Assert.Contains("host=db1", output);
        Assert.EndsWith("zookeeper\n", output);
        Assert.DoesNotContain("web\n", output);
    }

    [Fact]
    public async Task Certificates_serve_the_secure_port_and_the_console()
    {
        string output = await RunWithOwnSiloAsync(await ReadBlockAsync(Security, "--secure-client-port 2281"), $$"""
            coordination create /secure --servers localhost:2281 --tls --tls-ca authority.pem \
              --tls-cert worker.pem --tls-key worker.key
            kill $! && wait
            {{InBackground(await ReadBlockAsync(Console, "--console-read-only"))}}
            for user in support:choose-another admin:choose-a-password; do
              curl --cacert authority.pem -u $user -X DELETE -o body -w '%{http_code} ' https://localhost:8080/api/v1/znodes/secure
            done
            """);
        Assert.Matches("^/secure\n403 20. $", output);
    }

    [Fact]
    public async Task Operator_finds_and_limits_a_client()
    {
        string ending = (await ReadBlockAsync(Alerts, "$ coordination end-session")).Split('\n')[0][2..];
        string output = await RunWithOwnSiloAsync("coordination serve --super-digest super:lK75jTNcA+U9vtVEw5vB51mj/w4=", $$"""
            coordination lock /locks/daily-job -- sh -c 'touch held; sleep 600' &
            await test -e held
            session=$(coordination locks /locks | grep -o '0x[0-9a-f]\{12,\}')
            {{ending.Replace("0x10000d2b5f50001", "$session")}} --yes 2>&1
            export COORDINATION_DIGEST=super:secret
            coordination create /billing
            {{await ReadBlockAsync(Alerts, "coordination status")}}
            {{await ReadBlockAsync(Alerts, "--by errors")}}
            {{await ReadBlockAsync(Alerts, "--hard-count")}}
            coordination get /zookeeper/quota/billing/zookeeper_limits
            """);
        Assert.Contains("holds the lock /locks/daily-job", output);
        Assert.Contains("countHardLimit=100000", output);
    }

    [Fact]
    public async Task Tool_of_the_package_serves_and_locks()
    {
        // ToolPackageTests runs the first line, which installs the tool.
        string[] lines = (await ReadBlockAsync("src/Tool/README.md", "dotnet tool install")).Split('\n', 3);
        string output = await RunWithOwnSiloAsync(lines[1].Split('&')[0], lines[2]);
        Assert.StartsWith("/jobs/report-0000000000\n", output);
        Assert.EndsWith("one process at a time\n", output);
    }

    [Fact]
    public async Task Earlier_values_are_read_and_restored()
    {
        await using var client = await CoordinationClient.ConnectAsync(servers[ServerKind.Silo]);
        string undo = await ReadBlockAsync(Backup, "undo /config");
        string read = await ReadBlockAsync(CommandLine, "--at 14:05");
        string time = await RunAsync("""
            for path in /config /site/db; do coordination create $path first --parents >&2; done
            date -u +%FT%T.%3NZ
            for path in /config /site/db; do coordination set $path second >&2; done
            """);
        var mistake = await client.SetDataAsync("/config", "mistake"u8.ToArray());
        undo = undo.Replace("0x100000031", $"0x{mistake.Mzxid:x} --yes");
        await RunAsync(undo.Replace("'10 minutes ago'", $"{time.Trim()} --yes"));
        Assert.Equal("first", (await client.GetDataAsync("/config")).Text);
        Assert.EndsWith("first", (await RunAsync(read.Replace("14:05", time))).TrimEnd());
    }

    [Fact]
    public async Task Dead_letter_returns_to_its_queue()
    {
        await using var client = await CoordinationClient.ConnectAsync(servers[ServerKind.Silo]);
        var queue = new DistributedQueue(client, "/queues/orders/queue", "/queues/orders/claims", new() { MaxAttempts = 1 });
        await queue.PutAsync("order"u8.ToArray());
        await (await queue.TakeAsync()).FailAsync("card declined");
        Assert.Contains("card declined", await RunAsync(await ReadBlockAsync("docs/develop/queues.md", "--put-back")));
        Assert.Equal(1, (await queue.TakeAsync().WaitAsync(ToolRun.DefaultTimeout)).Attempt);
    }

    [Fact]
    public async Task Failed_and_missed_nights_run_again()
    {
        string output = await RunWithOwnSiloAsync("coordination serve", $$"""
            coordination cron /recurring-jobs/extract '0 1 * * *' -- test -e repaired &
            coordination cron /recurring-jobs/report '0 2 * * *' --depends-on extract -- sh -c 'touch ${COORDINATION_TICK%T*}' &
            for job in extract report; do await coordination job fill /recurring-jobs/$job 2026-01-31 2026-01-31; done
            await sh -c 'coordination job results /recurring-jobs/extract | grep failed'
            touch repaired
            {{(await ReadBlockAsync(Jobs, "--dependents")).Replace("--check", "--check || [ $? = 4 ]")}}
            {{await ReadBlockAsync(Jobs, "job periods")}}
            await ls 2026-01-{25..31}
            echo 2026-01-*
            """);
        Assert.EndsWith($"\n{string.Join(' ', Enumerable.Range(25, 7).Select(static day => $"2026-01-{day}"))}\n", output);
    }

    [Fact]
    public async Task Job_of_the_command_cron_is_operated()
    {
        string[] start = (await ReadBlockAsync(CommandLine, "coordination cron /cron/backup")).Split('\n');
        string output = await RunWithOwnSiloAsync("coordination serve", $"""
            echo true >backup.sh && chmod +x backup.sh
            {start[0].Split('#')[0]} &
            await sh -c '{start[1]} | grep Berlin'
            coordination job fill /cron/backup 2026-01-31 2026-01-31
            await sh -c 'coordination job results /cron/backup | grep succeeded'
            echo 'sleep 600' >backup.sh
            {await ReadBlockAsync(CommandLine, "job pause")}
            {start[1]}
            """);
        Assert.Matches("/cron/backup .*paused", output);
    }

    private static string InBackground(string commands) => $"{commands.TrimEnd()} >&2 &\ncoordination stat / >&2";

    // The silo has the default ports, in its own network. The end of the script ends all processes of its namespace.
    private Task<string> RunWithOwnSiloAsync(string serve, string commands) => RunAsync($"""
        ln -s '{RepositoryRoot.Path}/docker'
        cat >example <<'EXAMPLE'
        {Setup}
        unset COORDINATION_SERVERS
        ip link set lo up
        {InBackground(serve)}
        {commands}
        EXAMPLE
        unshare --map-root-user --net --pid --mount-proc --kill-child bash example
        """);

    private async Task<string> RunAsync(string commands)
    {
        var run = await CoordinatingShell.RunAsync(servers[ServerKind.Silo], $"{Setup}\n{commands}", TimeSpan.FromMinutes(3));
        Assert.True(run.ExitCode == 0, $"exit code {run.ExitCode}\n{run.Text}\n{run.Error}");
        return run.Text;
    }
}
