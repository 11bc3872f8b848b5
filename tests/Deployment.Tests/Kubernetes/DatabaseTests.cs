using System.Globalization;

namespace Coordination.Deployment.Tests.Kubernetes;

/// <summary>Silos on PostgreSQL, which runs in a pod.</summary>
[Trait("Length", "release")]
[Trait("Part", "kubernetes")]
[Collection(TestCluster.Collection)]
public sealed class DatabaseTests(TestCluster cluster)
{
    private const string Values = $"-f {ChartTests.Chart}/values-postgresql.yaml";

    // The seconds between the ticks of each job of the sample.
    private static readonly Dictionary<string, int> s_periods =
        new() { ["clicks"] = 2, ["orders"] = 5, ["report"] = 15, ["daily-clean"] = 20 };

    [Fact]
    public async Task Schedulers_lose_no_tick_while_silos_are_restarted_added_and_removed()
    {
        await cluster.LoadImageAsync("scheduler");
        await using var place = await CreateWithDatabaseAsync();
        await place.RunAsync($"helm install coordination {ChartTests.Chart} {Values} --wait "
            + "--set image.repository=registry.example.org/coordination,replicas=1");
        await place.RunAsync(await Manual.ReadAsync("gateway.enabled=true"));
        Assert.Contains("app: scheduler", await place.RunAsync("kubectl get networkpolicy -o yaml"));
        await place.RunAsync($"{Manual.Upgrade} --set replicas=3\nkubectl create -f \"$STATE/scripts/scheduler.yaml\"");
        await using var client = await RecordingClient.StartAsync(place);
        await WaitForNewTicksAsync(place);

        const string Restart = "kubectl rollout restart statefulset/coordination\nkubectl rollout status statefulset/coordination";
        Assert.Equal(2, await place.History.CountFewestUpAsync(() => place.RunAsync(Restart)));
        await place.RunAsync(await Manual.ReadAsync("replicas=5"));
        await client.ExpectNothingLostAsync(5);
        await place.RunAsync($"{Manual.Upgrade} --set replicas=2");
        await place.RunAsync("kubectl wait --for=delete --timeout=5m pod/coordination-{2,3,4}\nhelm test coordination");
        await client.ExpectNothingLostAsync(2);

        await WaitForNewTicksAsync(place);
        foreach (var (job, period) in s_periods)
        {
            string rows = await place.RunAsync(SelectTicks(job));
            long[] ticks = [.. rows.Trim().Split('\n').Select(static row => long.Parse(row, CultureInfo.InvariantCulture))];
            Assert.Equal(ticks.Select((_, index) => $"{job} {ticks[0] + (index * period)}"), ticks.Select(tick => $"{job} {tick}"));
        }
        Assert.Equal(
            "0 0\n", await place.RunAsync("kubectl get pods -l app=scheduler -o jsonpath='{..containerStatuses[*].restartCount}'"));
    }

    [Fact]
    public async Task Silos_share_a_database_and_have_extra_volumes_variables_and_arguments()
    {
        await using var place = await CreateWithDatabaseAsync();
        // A silo starts only if the Kerberos library finds the principal in the keytab.
        await place.RunAsync($$$"""
            printf 'addent -password -p zookeeper/coordination@EXAMPLE.TEST -k 1 -e aes256-cts\nsecret\nwkt keytab\n' | ktutil
            kubectl create secret generic users --from-literal=users=anna:secret --from-file=keytab
            {{{Manual.Install}}} {{{Values}}} --set replicas=2 -f - <<'END'
            extraVolumes: [{name: users, secret: {secretName: users}}]
            extraVolumeMounts: [{name: users, mountPath: /users}]
            extraEnv: [{name: USERS, value: /users/users}]
            extraArgs: [--sasl-users-file, $(USERS)]
            options: {kerberos-keytab: /users/keytab, kerberos-principal: zookeeper/coordination@EXAMPLE.TEST}
            END
            """);
        await place.ExecuteAsync(
            "coordination-0", """touch "${KRB5RCACHEDIR:?}/replay" && coordination create /shop --sasl anna:secret --timeout 30""");
        await place.RepeatAsync("kubectl exec coordination-1 -- coordination stat /shop");
    }

    [Fact]
    public async Task Plain_manifest_serves()
    {
        await using var place = await CreateWithDatabaseAsync();
        await place.RunAsync(Manual.Apply("cluster.yaml"));
        await using var client = await RecordingClient.StartAsync(place);
        await client.ExpectNothingLostAsync(3);
    }

    /// <summary>Waits until each job has completed a tick that is still in the future.</summary>
    private static async Task WaitForNewTicksAsync(TestNamespace place)
    {
        long now = DateTimeOffset.UtcNow.ToUnixTimeSeconds();
        foreach (string job in s_periods.Keys)
            await place.RepeatAsync($"last=$({SelectTicks(job)} | tail -n 1) && ((last > {now}))");
    }

    /// <summary>A command that prints the second of each completed attempt's tick.</summary>
    private static string SelectTicks(string job) => $$"""
        python3 -c 'import sqlite3, sys
        for tick, in sqlite3.connect(f"file:{sys.argv[1]}?mode=ro", uri=True).execute(sys.argv[2]): print(tick)' \
          "$STATE/volumes/$(kubectl get pvc results -o jsonpath={.spec.volumeName})/results.db" \
          "select tick / 1000 from attempt where job = '{{job}}' and outcome = 'completed' order by 1"
        """;

    private async Task<TestNamespace> CreateWithDatabaseAsync()
    {
        await cluster.LoadImageAsync("postgres");
        var place = await TestNamespace.CreateAsync(cluster);
        await place.RunAsync($"""
            {await Manual.ReadAsync("generic coordination-database")}
            kubectl create -f "$STATE/scripts/postgres.yaml"
            kubectl wait --for=condition=Ready --timeout=5m pod/postgres
            """);
        return place;
    }
}
