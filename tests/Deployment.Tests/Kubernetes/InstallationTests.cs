using System.Security.Cryptography.X509Certificates;
using System.Text.Json.Nodes;
using Coordination.Deployment.Tests.Packages;

namespace Coordination.Deployment.Tests.Kubernetes;

/// <summary>The procedures of docs/operate/kubernetes.md, with Helm, a real API server, and pods that are processes.</summary>
[Trait("Length", "release")]
[Trait("Part", "kubernetes")]
[Collection(ExclusiveCollection.Name)]
public sealed class InstallationTests(ControlPlane plane) : IClassFixture<ControlPlane>
{
    private const string Install = $"helm install coordination {ChartTests.Chart} --wait --timeout 3m --set minReadySeconds=0";
    private const string Upgrade = $"helm upgrade coordination {ChartTests.Chart} --wait --timeout 3m --reuse-values";
    // The option --wait of Helm 4 can fail, or hang, although the deletion succeeds.
    private const string Uninstall =
        "helm uninstall coordination --cascade foreground\nkubectl wait --for=delete --timeout=10m statefulset/coordination";

    [Fact]
    public async Task Ensemble_serves_through_an_update_a_resize_and_a_lost_volume()
    {
        await using var place = await TestNamespace.CreateAsync(plane);
        await place.RunAsync(Install);
        await ExpectVotersAsync(place, 3);
        await using var client = await CountingClient.StartAsync(place);

        await place.RunAsync(await ReadCommandsAsync("options.tick-time=1000"));
        Assert.Equal([2, 2, 2], place.ReadyAtStops);
        await client.ExpectProgressAsync();

        await place.RunAsync(await ReadCommandsAsync("replicas=5"));
        await ExpectVotersAsync(place, 5);
        await place.Pod("coordination-0").ExecuteAsync("coordination ensemble transfer 4");
        await place.RunAsync($"{Upgrade} --set replicas=3");
        await ExpectVotersAsync(place, 3);
        await place.RunAsync("kubectl wait --for=delete --timeout=90s pod/coordination-3 pod/coordination-4");
        // The first three have not restarted.
        Assert.Equal([2, 2, 2, 3, 3], place.ReadyAtStops.Select(static ready => Math.Min(ready, 3)));
        await client.ExpectProgressAsync();

        // The two servers return with their old volumes.
        await place.RunAsync("helm rollback coordination --wait --timeout 3m");
        await ExpectVotersAsync(place, 5);

        await LoseVolumeAsync(place, "coordination-0");
        await place.WaitUntilAsync(() => place.Pod("coordination-0").IsReady);
        await ExpectVotersAsync(place, 5);
        await client.ExpectProgressAsync();
        Assert.All(place.Pods, static pod => Assert.DoesNotContain("coordination: ignoring", pod.Output));
    }

    [Fact]
    public async Task Upgrade_and_restart_wait_for_a_server_that_is_down()
    {
        await using var place = await TestNamespace.CreateAsync(plane);
        await place.RunAsync($"{Install} --set 'ensemble.leaderPriorities={{0,0,1}}'");
        await using var client = await CountingClient.StartAsync(place);
        var (first, last) = (place.Pod("coordination-0"), place.Pod("coordination-2"));
        await last.ExecuteAsync("until coordination ensemble status | grep '^ *2 .* leader '; do sleep 1; done");
        first.Kill();
        await last.ExecuteAsync("while coordination ensemble status; do :; done");

        await place.RunAsync($"{Upgrade} --set ensemble.waitSeconds=10,options.max-session-timeout=60000", exitCode: 1);
        Assert.Contains("gave up after 10 s: server 0 does not respond", place.Pod("coordination-pre-upgrade").Output);
        Assert.Contains("has the mode ensemble", await place.RunAsync($"{Upgrade} --set mode=postgresql", exitCode: 1));
        Assert.Equal("1\n", await place.RunAsync("kubectl get statefulset coordination -o jsonpath='{.metadata.generation}'"));

        // Kubernetes deletes the last pod although the first is down. Its hook checks again and again.
        await place.RunAsync("kubectl rollout restart statefulset/coordination");
        await place.WaitUntilAsync(() => last.Output.Split("coordination: server 0 does not respond").Length > 2);
        Assert.Empty(place.ReadyAtStops);
        await client.ExpectProgressAsync();
        first.Resume();
        await place.WaitUntilAsync(() => place.Pod("coordination-2") is { IsReady: true } next && next != last);
        await client.ExpectProgressAsync();
    }

    [Fact]
    public async Task Operator_repairs_the_first_pod_and_recovers_from_the_last_volume()
    {
        await using var place = await TestNamespace.CreateAsync(plane);
        await place.RunAsync(Install);
        const string ReadSecret = "kubectl get secret coordination -o jsonpath='{.data}'";
        string secret = await place.RunAsync(ReadSecret);
        place.Pod("coordination-0").Kill();
        await place.Pod("coordination-2").ExecuteAsync("while coordination ensemble status; do :; done");
        await place.RunAsync(await ReadCommandsAsync("upgradeNeedsHealth=false"));
        Assert.Equal(["coordination-0", "coordination-2", "coordination-1"], place.Pods.TakeLast(3).Select(static pod => pod.Name));

        await place.Pod("coordination-2").ExecuteAsync("""
            touch "${KRB5RCACHEDIR:?}/replay-cache" && coordination create /shop --timeout 30
            """);
        await LoseVolumeAsync(place, "coordination-0", "coordination-1");
        await place.RunAsync(await ReadCommandsAsync("deploy/kubernetes/recover.yaml"));
        await place.RunAsync("kubectl delete --ignore-not-found job/coordination-recover pvc/data-coordination-{0,1}");
        await place.RunAsync(Install);
        await place.Pod("coordination-0").ExecuteAsync("coordination stat /shop --timeout 30");
        Assert.Equal(secret, await place.RunAsync(ReadSecret));
    }

    [Fact]
    public async Task Pod_founds_no_second_ensemble_until_the_next_install()
    {
        await using var place = await TestNamespace.CreateAsync(plane);
        await place.RunAsync($"{Install} --set replicas=1");
        await LoseVolumeAsync(place, "coordination-0");
        await place.WaitUntilAsync(() => place.Pod("coordination-0").Output.Contains("--no-founding forbids"));
        await place.RunAsync($"{Uninstall}\n{Install} --set replicas=1");
    }

    [Fact]
    public async Task Upgrade_opens_the_gateway_for_schedulers()
    {
        await using var place = await TestNamespace.CreateAsync(plane);
        await place.RunAsync($"{Install} -f {ChartTests.Chart}/values-standalone.yaml");
        await place.RunAsync(await ReadCommandsAsync("gateway.enabled=true"));
        Assert.Contains("app: scheduler", await place.RunAsync("kubectl get networkpolicy -o yaml"));
        Assert.Contains("port: 30000", await place.RunAsync("kubectl get service -o yaml"));
    }

    [Fact]
    public async Task Plain_manifest_founds_an_ensemble_only_once()
    {
        await using var place = await TestNamespace.CreateAsync(plane);
        await place.RunAsync(await ReadCommandsAsync("deploy/kubernetes/ensemble.yaml"));
        await ExpectVotersAsync(place, 3);
        await LoseVolumeAsync(place, "coordination-0", "coordination-1", "coordination-2");
        await place.WaitUntilAsync(() => place.Pod("coordination-0").Output.Contains("--no-founding forbids"));
    }

    [Fact]
    public async Task Backup_of_a_standalone_silo_with_TLS_starts_an_ensemble()
    {
        await using var place = await TestNamespace.CreateAsync(plane);
        await CreateCertificateAsync(place);
        await place.RunAsync($"{Install} -f {ChartTests.Chart}/values-standalone.yaml --set backup.enabled=true "
            + "--set tls.existingSecret=tls,tls.clients=true,tls.http=true");
        await place.Pod("coordination-0").ExecuteAsync("""
            set -e
            export COORDINATION_CLIENT_TLS_CA=/tls/ca.crt COORDINATION_CLIENT_TLS_CERT=/tls/tls.crt COORDINATION_CLIENT_TLS=true
            COORDINATION_CLIENT_TLS_KEY=/tls/tls.key coordination create /shop --servers 127.0.0.1:2281 --timeout 30
            """);
        await place.Pod("coordination-0").ExecuteAsync(
            "coordination backup /backups/shop.backup --timeout 30 && until ls /backups/coordination-*.backup; do sleep 1; done");

        await place.RunAsync($"{Uninstall}\nkubectl delete pvc data-coordination-0");
        await place.RunAsync(await ReadCommandsAsync("deploy/kubernetes/restore.yaml"));
        Assert.Contains("is not ReadWriteMany", await place.RunAsync($"{Install} --set backup.enabled=true", exitCode: 1));
        await place.RunAsync($"{Install} --set tls.existingSecret=tls,tls.silos=true");
        await place.Pod("coordination-2").ExecuteAsync("coordination stat /shop --timeout 30");
    }

    [Fact]
    public async Task Silos_share_a_database_and_have_extra_volumes_variables_and_arguments()
    {
        await using var place = await TestNamespace.CreateAsync(plane);
        await using var database = await PostgresServer.StartForAsync(place.Networks.Range);
        string connection = PackedLibraries.Replace(database.ConnectionString, "127.0.0.1", $"{place.TestAddress}");
        using var folder = new TemporaryDirectory();
        string secret = await ReadCommandsAsync("generic coordination-database");
        string keytab = folder.Combine("keytab");
        // A silo starts only if the Kerberos library finds the principal in the keytab.
        await place.RunAsync($$$"""
            {{{PackedLibraries.Replace(secret, "Host=postgres;Username=coordination;Database=coordination", connection)}}}
            printf 'addent -password -p zookeeper/coordination@EXAMPLE.TEST -k 1 -e aes256-cts\nsecret\nwkt {{{keytab}}}\n' | ktutil
            kubectl create secret generic users --from-literal=users=anna:secret --from-file=keytab='{{{keytab}}}'
            {{{Install}}} -f {{{ChartTests.Chart}}}/values-postgresql.yaml --set replicas=2 -f - <<'END'
            extraVolumes: [{name: users, secret: {secretName: users}}]
            extraVolumeMounts: [{name: users, mountPath: /users}]
            extraEnv: [{name: USERS, value: /users/users}]
            extraArgs: [--sasl-users-file, $(USERS)]
            options: {kerberos-keytab: /users/keytab, kerberos-principal: zookeeper/coordination@EXAMPLE.TEST}
            END
            """);
        await place.Pod("coordination-0").ExecuteAsync("coordination create /shop --sasl anna:secret --timeout 30");
        await place.Pod("coordination-1").ExecuteAsync("until coordination stat /shop; do :; done");
    }

    private static async Task ExpectVotersAsync(TestNamespace place, int voters)
    {
        string json = await place.Pod("coordination-1").ExecuteAsync(
            "until coordination ensemble status -o json >/tmp/status 2>/dev/null; do sleep 1; done; cat /tmp/status");
        var servers = JsonNode.Parse(json)!["servers"]!.AsArray();
        Assert.Equal(Enumerable.Range(0, voters), servers.Select(static server => (int)server!["id"]!));
    }

    private static async Task LoseVolumeAsync(TestNamespace place, params string[] names)
    {
        var lost = names.Select(place.Pod).ToList();
        lost.ForEach(static pod => pod.Kill());
        string commands = await ReadCommandsAsync("kubectl delete pvc data-coordination-1 --wait=false");
        await place.RunAsync(string.Concat(names.Select(name => commands.Replace("coordination-1", name))));
        await place.WaitUntilAsync(() => lost.All(pod => place.Pod(pod.Name) != pod));
    }

    private static Task<string> ReadCommandsAsync(string part) =>
        DocumentationPage.ReadBlockAsync("docs/operate/kubernetes.md", part);

    private static async Task CreateCertificateAsync(TestNamespace place)
    {
        using var authority = new TestAuthority("authority");
        using var certificate = authority.SignFor("silo.coordination");
        await place.RunAsync($"""
            kubectl create secret generic tls --from-literal=ca.crt='{authority.Pem}' \
              --from-literal=tls.crt='{certificate.ExportCertificatePem()}' \
              --from-literal=tls.key='{certificate.GetECDsaPrivateKey()!.ExportPkcs8PrivateKeyPem()}'
            """);
    }
}
