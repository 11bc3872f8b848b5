using System.Security.Cryptography.X509Certificates;
using static Coordination.Deployment.Tests.Packages.PackedLibraries;

namespace Coordination.Deployment.Tests.Kubernetes;

/// <summary>The manual's procedures after a loss of data. They end all sessions, and promise only the saved writes.</summary>
[Trait("Length", "release")]
[Trait("Part", "kubernetes")]
[Collection(TestCluster.Collection)]
public sealed class RecoveryTests(TestCluster cluster)
{
    private const string CpuLimit = "--set resources.limits.cpu=1";

    [Fact]
    public async Task Operator_repairs_a_pod_and_recovers_from_the_last_node_under_a_quota()
    {
        const string ReadSecret = "kubectl get secret coordination -o jsonpath='{.data}'";
        await using var place = await TestNamespace.CreateAsync(cluster);
        await place.RunAsync($"{Manual.CreateQuota}\n{await Manual.ReadInstallationAsync($"{CpuLimit},minReadySeconds=0")}");
        string secret = await place.RunAsync(ReadSecret);
        await using var client = await RecordingClient.StartAsync(place);

        await BreakFirstPodAsync(place);
        await place.RunAsync(await Manual.ReadAsync("upgradeNeedsHealth=false"));
        Assert.Equal(["coordination-0", "coordination-2", "coordination-1"], place.History.Created.Skip(3));
        var saved = await client.ExpectNothingLostAsync(3);

        await LoseNodesAsync(place, "coordination-0", "coordination-1");
        await place.RunAsync(string.Concat(await Manual.ReadSectionAsync("A lost majority")));
        await ExpectDataAsync(place, saved);
        Assert.Equal(secret, await place.RunAsync(ReadSecret));
    }

    [Fact]
    public async Task Backup_of_a_standalone_silo_with_TLS_starts_an_ensemble_under_a_quota()
    {
        await using var place = await TestNamespace.CreateAsync(cluster);
        await CreateCertificateAsync(place);
        await place.RunAsync($"""
            {Manual.CreateQuota}
            {Manual.Install} {CpuLimit} -f {ChartTests.Chart}/values-standalone.yaml --set backup.enabled=true \
              --set tls.existingSecret=tls,tls.clients=true,tls.http=true
            helm test coordination
            """);
        await place.ExecuteAsync("coordination-0", """
            export COORDINATION_CLIENT_TLS_CA=/tls/ca.crt COORDINATION_CLIENT_TLS_CERT=/tls/tls.crt COORDINATION_CLIENT_TLS=true
            COORDINATION_CLIENT_TLS_KEY=/tls/tls.key coordination create /shop --servers 127.0.0.1:2281 --timeout 30
            until ls /backups/coordination-*.backup; do sleep 1; done
            """);
        await using var client = await RecordingClient.StartAsync(place);
        var saved = client.Written;
        await place.RunAsync(await Manual.ReadAsync("> shop.backup"));
        await place.RunAsync("kubectl cp shop.backup coordination-0:/backups");
        await client.ExpectProgressAsync();
        string later = client.Written[^1];

        string[] steps = await Manual.ReadSectionAsync("Restore a backup");
        await place.RunAsync(string.Concat(steps[..^1]));
        string install = $"{steps[^1].Trim()} --set mode=ensemble,replicas=3";
        Assert.Contains("is not ReadWriteMany", await place.RunAsync(install, exitCode: 1));
        await place.RunAsync($"{install},backup.enabled=false,tls.http=false,tls.silos=true");
        Assert.DoesNotContain(later, await ExpectDataAsync(place, saved));
        await place.ExecuteAsync("coordination-2", "coordination stat /shop --timeout 30");
    }

    [Fact]
    public async Task Pod_founds_no_second_ensemble_until_the_next_install()
    {
        await using var place = await TestNamespace.CreateAsync(cluster);
        await place.RunAsync($"{Manual.Install} --set replicas=1");
        string deletion = (await Manual.ReadSectionAsync("A lost volume")).Single();
        await place.RunAsync(Replace(deletion, "coordination-1", "coordination-0"));
        await place.WaitForOutputAsync("coordination-0", "--no-founding forbids");
        // The option --wait of Helm 4 can fail, or hang, although the deletion succeeds.
        await place.RunAsync($"""
            helm uninstall coordination --cascade foreground
            kubectl wait --for=delete --timeout=10m statefulset/coordination
            {Manual.Install} --set replicas=1
            """);
    }

    [Fact]
    public async Task Plain_manifest_founds_an_ensemble_only_once()
    {
        await using var place = await TestNamespace.CreateAsync(cluster);
        await place.RunAsync(await Manual.ReadAsync("deploy/kubernetes/ensemble.yaml"));
        await EnsembleTests.ExpectVotersAsync(place, 3);
        place.History.ExpectCrashOf("coordination-0", "coordination-1", "coordination-2");
        await place.RunAsync("kubectl delete pvc --all --wait=false\nkubectl delete pod --all --now");
        await place.WaitForOutputAsync("coordination-0", "--no-founding forbids");
    }

    /// <summary>Gives the pod 0 an image that does not exist, and waits until its server is down.</summary>
    /// <returns>The command that restores the image.</returns>
    internal static async Task<string> BreakFirstPodAsync(TestNamespace place)
    {
        place.History.ExpectCrashOf("coordination-0");
        string image = await place.RunAsync("kubectl get pod coordination-0 -o jsonpath='{.spec.containers[0].image}'");
        await place.RunAsync($"kubectl set image pod/coordination-0 silo={image.Trim()}-missing");
        await place.RepeatAsync("kubectl get pod coordination-0 | grep -E 'ErrImagePull|ImagePullBackOff'");
        return $"kubectl set image pod/coordination-0 silo={image}";
    }

    /// <summary>Kills the nodes of some pods, destroys the pods' volumes, and deletes the Nodes as the manual says.</summary>
    internal static async Task LoseNodesAsync(TestNamespace place, params string[] pods)
    {
        string deletion = (await Manual.ReadSectionAsync("A dead node")).Single();
        place.History.ExpectCrashOf(pods);
        List<string> nodes = [];
        foreach (string pod in pods)
        {
            nodes.Add(await place.NodeOfAsync(pod));
            await place.RunAsync($$"""
                power.sh off {{nodes[^1]}}
                volume=$(kubectl get pvc data-{{pod}} -o jsonpath={.spec.volumeName})
                rm -r "$STATE/volumes/${volume:?}"
                """);
        }
        await place.RunAsync(string.Concat(nodes.Select(node => Replace(deletion, "node1", node))));
    }

    /// <summary>Checks that each server has the saved writes, and that a new client gets the lock.</summary>
    /// <returns>All writes that the servers have.</returns>
    private static async Task<List<string>> ExpectDataAsync(TestNamespace place, List<string> saved)
    {
        await using var client = await RecordingClient.StartAsync(place);
        await client.ExpectNothingLostAsync(3);
        var servers = await RecordingClient.ReadServersAsync(place, 3);
        Assert.All(servers, server => Assert.Empty(saved.Except(server.Names)));
        return [.. servers.SelectMany(static server => server.Names)];
    }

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
