using System.Text.Json.Nodes;
using static Coordination.Deployment.Tests.Packages.PackedLibraries;

namespace Coordination.Deployment.Tests.Kubernetes;

/// <summary>The manual's procedures that change a running ensemble. A client keeps its lock and its writes through all.</summary>
[Trait("Length", "release")]
[Trait("Part", "kubernetes")]
[Collection(TestCluster.Collection)]
public sealed class EnsembleTests(TestCluster cluster)
{
    // Not in Manual: if a helper names a page, .ci/changed.py selects the helper's whole folder, whose ChartTests need Helm.
    internal const string Page = "docs/operate/kubernetes.md";

    private const string Silos = "-l apps.kubernetes.io/pod-index";

    [Fact]
    public async Task Ensemble_serves_through_an_update_a_resize_and_a_drain()
    {
        await using var place = await TestNamespace.CreateAsync(cluster);
        Assert.Contains("+ coordination stat /zookeeper", await place.RunAsync(await Manual.ReadInstallationAsync()));
        await ExpectVotersAsync(place, 3);
        await using var client = await RecordingClient.StartAsync(place);

        string update = await Manual.ReadAsync("options.tick-time=1000");
        Assert.Equal(2, await place.History.CountFewestUpAsync(() => place.RunAsync(update)));
        await client.ExpectNothingLostAsync(3);

        await place.RunAsync(await Manual.ReadAsync("replicas=5"));
        await ExpectVotersAsync(place, 5);
        await client.ExpectNothingLostAsync(5);
        await place.ExecuteAsync("coordination-0", "coordination ensemble transfer 4 --timeout 30");
        await place.RunAsync($"{Manual.Upgrade} --set replicas=3");
        await ExpectVotersAsync(place, 3);
        await place.RunAsync("kubectl wait --for=delete --timeout=5m pod/coordination-3 pod/coordination-4");
        // Only the update has restarted the first three.
        Assert.Equal(3 + 3 + 2, place.History.Created.Count());

        // The two servers return with their old volumes.
        await place.RunAsync("helm rollback coordination --wait");
        await ExpectVotersAsync(place, 5);

        string node = await place.RunAsync($"kubectl get pods {Silos} -o custom-columns=:.spec.nodeName | sort | uniq -d");
        node = node.Split('\n')[0];
        string drain = Replace(await Manual.ReadAsync("kubectl drain"), "node1", node);
        // This node has two silos, so the budget must delay one eviction.
        Assert.Equal(4, await place.History.CountFewestUpAsync(() => place.RunAsync(drain)));
        await ExpectVotersAsync(place, 5);
        Assert.DoesNotContain(node, await place.RunAsync("kubectl get pods -o wide"));
        await client.ExpectNothingLostAsync(5);
        Assert.DoesNotContain("coordination: ignoring", await place.RunAsync($"kubectl logs {Silos} --tail=-1"));
    }

    [Fact]
    public async Task Release_serves_through_its_upgrade_and_a_volume_lost_with_its_node()
    {
        await cluster.LoadReleaseAsync();
        await using var place = await TestNamespace.CreateAsync(cluster);
        await place.RunAsync($"cd \"$STATE/released\"\n{await Manual.ReadInstallationAsync()}");
        await using var client = await RecordingClient.StartAsync(place);
        await place.WaitForOutputAsync("coordination-0", "-coordination-0.8.0, built");

        string upgrade = await Manual.ReadAsync("image.tag=");
        Assert.Equal(2, await place.History.CountFewestUpAsync(() => place.RunAsync(upgrade)));
        await place.WaitForOutputAsync("coordination-0", $"-coordination-{upgrade.Split("image.tag=")[1].Split(' ')[0]}, built");
        Assert.Contains("+ coordination ensemble status", await place.RunAsync("helm test coordination --logs"));
        await client.ExpectNothingLostAsync(3);

        await RecoveryTests.LoseNodesAsync(place, "coordination-1");
        await place.RunAsync((await Manual.ReadSectionAsync("A lost volume")).Single());
        await ExpectVotersAsync(place, 3);
        await client.ExpectNothingLostAsync(3);
    }

    [Fact]
    public async Task Upgrade_and_restart_wait_for_a_server_that_is_down()
    {
        await using var place = await TestNamespace.CreateAsync(cluster);
        await place.RunAsync($"{Manual.Install} --set 'ensemble.leaderPriorities={{0,0,1}},ensemble.stopDelaySeconds=600'");
        await using var client = await RecordingClient.StartAsync(place);
        await place.RepeatAsync("kubectl exec coordination-2 -- coordination ensemble status | grep '^ *2 .* leader '");
        string repair = await RecoveryTests.BreakFirstPodAsync(place);

        Assert.Contains("server 0 does not respond", await place.RunAsync("helm test coordination --logs", exitCode: 1));
        await place.RunAsync($"{Manual.Upgrade} --set ensemble.waitSeconds=20,options.max-session-timeout=60000", exitCode: 1);
        Assert.Contains(
            "gave up after 20 s: server 0 does not respond", await place.RunAsync("kubectl logs job/coordination-pre-upgrade"));
        Assert.Contains("has the mode ensemble", await place.RunAsync($"{Manual.Upgrade} --set mode=postgresql", exitCode: 1));
        Assert.Equal("1\n", await place.RunAsync("kubectl get statefulset coordination -o jsonpath='{.metadata.generation}'"));

        // Kubernetes deletes the last pod although the first is down. Its hook checks again and again, each time in a new process.
        await place.RunAsync("kubectl rollout restart statefulset/coordination");
        await place.ExecuteAsync("coordination-2", """
            until [ "$(sort -u /tmp/checks | wc -l)" -ge 2 ]; do
              ps -o pid,args | awk '/[c]oordination.dll ensemble status/ { print $1 }' >>/tmp/checks
              sleep 0.3
            done
            """);
        await client.ExpectProgressAsync();
        Assert.Equal(3, place.History.Created.Count());
        await place.RunAsync(repair);
        await place.WaitUntilAsync(() => place.History.Created.Count() > 3, () => "the last pod's replacement");
        await place.RunAsync("kubectl wait --for=condition=Ready --timeout=5m pod/coordination-2");
        await client.ExpectProgressAsync();
    }

    internal static async Task ExpectVotersAsync(TestNamespace place, int voters)
    {
        string json = await place.RepeatAsync("kubectl exec coordination-0 -- coordination ensemble status -o json 2>/dev/null");
        var servers = JsonNode.Parse(json)!["servers"]!.AsArray();
        Assert.Equal(Enumerable.Range(0, voters), servers.Select(static server => (int)server!["id"]!));
    }
}
