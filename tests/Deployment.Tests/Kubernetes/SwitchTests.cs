using static Coordination.Deployment.Tests.Packages.PackedLibraries;

namespace Coordination.Deployment.Tests.Kubernetes;

/// <summary>The section "With a StatefulSet" of docs/migrate/moving.md, on a usual StatefulSet of Apache ZooKeeper.</summary>
[Trait("Length", "release")]
[Trait("Part", "kubernetes")]
[Collection(TestCluster.Collection)]
public sealed class SwitchTests(TestCluster cluster)
{
    private const string AwaitPods = """
        kubectl wait --for=create --timeout=5m pod/zk-2
        kubectl wait --for=condition=Ready --timeout=5m pod/zk-{0,1,2}
        """;

    [Fact]
    public async Task Client_keeps_its_lock_through_a_rollback_and_the_switch()
    {
        string[] blocks = await Manual.ReadSectionAsync("With a StatefulSet", "docs/migrate/moving.md");
        Assert.Equal(5, blocks.Length);
        var (check, patch, replaceLast, rollBack, replaceOthers) = (blocks[0], blocks[1], blocks[2], blocks[3], blocks[4]);
        await cluster.LoadImageAsync("zookeeper");
        // The StatefulSet is the user's, and does not meet the level "restricted".
        await using var place = await TestNamespace.CreateAsync(cluster, level: "baseline");
        await place.RunAsync($"""
            sed s/NAMESPACE/{place.Name}/ "$STATE/scripts/zookeeper.yaml" | kubectl create -f -
            kubectl rollout status statefulset zk
            openssl rand -hex 32 > secret
            cat > switch.yaml <<'END'
            {patch}END
            """);
        await using var client = await RecordingClient.StartAsync(place, "zookeeper");
        await client.ExpectNothingLostAsync(3, "zk");
        foreach (string pod in (string[])["zk-0", "zk-1", "zk-2"])
            Assert.DoesNotContain("Could not compare with", await place.RunAsync(Replace(check, "zk-0", pod)));

        await place.RunAsync(replaceLast);
        await place.WaitForOutputAsync("zk-2", "the switch needs the folders of");
        await client.ExpectNothingLostAsync(2, "zk");
        await place.RunAsync($"{rollBack}{AwaitPods}");
        Assert.DoesNotContain("coordination", await place.RunAsync("kubectl get pods -o jsonpath='{..image}'"));
        await client.ExpectNothingLostAsync(3, "zk");

        await place.RunAsync($"kubectl delete secret zk-ensemble\n{replaceLast}");
        await place.WaitForOutputAsync("zk-2", "the switch needs the folders of");
        await place.RunAsync(replaceOthers);
        foreach (string pod in (string[])["zk-0", "zk-1", "zk-2"])
            await place.WaitForOutputAsync(pod, "Started version");
        var written = await client.ExpectNothingLostAsync(3, "zk");

        await StartAgainWithReadinessProbeAsync(place);
        var servers = await RecordingClient.ReadServersAsync(place, 3, "zk");
        Assert.All(servers, server => Assert.Empty(written.Except(server.Names)));
    }

    /// <summary>Follows the manual's advice on <c>/healthz/ready</c>, and creates all pods again.</summary>
    private static Task<string> StartAgainWithReadinessProbeAsync(TestNamespace place) => place.RunAsync($$$$"""
        kubectl patch service zk-hs --patch 'spec: {publishNotReadyAddresses: true}'
        kubectl patch statefulset zk --dry-run=client -o yaml > parallel.yaml --patch '
        spec:
          podManagementPolicy: Parallel
          template:
            spec:
              containers: [{name: zk, readinessProbe: {exec: null, httpGet: {path: /healthz/ready, port: 8080}}}]'
        kubectl delete statefulset zk --cascade=orphan
        kubectl delete pods --all
        kubectl create -f parallel.yaml
        {{{{AwaitPods}}}}
        """);
}
