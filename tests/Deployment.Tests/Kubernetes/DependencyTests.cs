namespace Coordination.Deployment.Tests.Kubernetes;

/// <summary>An upgrade adds the chart to an installed release, in place of ZooKeeper's.</summary>
[Trait("Length", "release")]
[Trait("Part", "kubernetes")]
[Collection(TestCluster.Collection)]
public sealed class DependencyTests(TestCluster cluster)
{
    private const string Silo = "shop-zookeeper-0";
    private const string FindPermission = "kubectl get configmap shop-zookeeper-founding --ignore-not-found";
    private const string Upgrade = "helm upgrade shop ./shop --set zookeeper.enabled=true";
    private const string Remove = $"{Upgrade},zookeeper.enabled=false\nkubectl wait --for=delete --timeout=3m pod/{Silo}";

    [Fact]
    public async Task Upgrade_founds_an_ensemble_and_later_reuses_its_claim()
    {
        await using var place = await TestNamespace.CreateAsync(cluster);
        await InstallParentAsync(place);
        await place.RunAsync(Upgrade);
        Assert.Empty(await place.RunAsync(FindPermission));
        await place.ExecuteAsync(Silo, "coordination create /shop --timeout 30");
        await place.RunAsync($"{Remove}\n{Upgrade}");
        await place.ExecuteAsync(Silo, "coordination stat /shop --timeout 30");
    }

    [Fact]
    public async Task Upgrade_with_a_claim_founds_only_with_the_permission_of_the_operator()
    {
        const string Permit = "kubectl create configmap shop-zookeeper-founding --from-literal=COORDINATION_NO_FOUNDING=false";
        await using var place = await TestNamespace.CreateAsync(cluster);
        await InstallParentAsync(place);
        // The claim of a pod beyond replicaCount, and the permission of an upgrade that has timed out.
        await place.RunAsync($$$"""
            kubectl create -f - <<'END'
            apiVersion: v1
            kind: PersistentVolumeClaim
            metadata: {name: data-shop-zookeeper-4}
            spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}} }
            END
            {{{Permit}}}
            kubectl annotate configmap shop-zookeeper-founding helm.sh/hook=pre-upgrade
            """);
        string error = await place.RunAsync(Upgrade, exitCode: 1);
        await place.RunAsync(error.Split('`').Single(static part => part.StartsWith("kubectl label", StringComparison.Ordinal)));
        await place.RunAsync($"{Upgrade},zookeeper.ensemble.waitSeconds=1", exitCode: 1);
        await place.WaitForOutputAsync(Silo, "--no-founding forbids");

        await place.RunAsync($"kubectl delete statefulset shop-zookeeper --cascade=foreground\n{Permit}\n{Upgrade}");
        Assert.Empty(await place.RunAsync(FindPermission));
    }

    [Fact]
    public async Task Upgrade_changes_nothing_while_objects_of_ZooKeeper_exist()
    {
        await using var place = await TestNamespace.CreateAsync(cluster);
        await InstallParentAsync(place);
        // The controller creates the claim. The namespace's security standard rejects the pod.
        await place.RunAsync("""
            kubectl create -f - <<'END'
            apiVersion: apps/v1
            kind: StatefulSet
            metadata: {name: shop-zookeeper}
            spec:
              selector:
                matchLabels: &labels
                  {app.kubernetes.io/name: zookeeper, app.kubernetes.io/instance: shop, app.kubernetes.io/component: zookeeper}
              template: {metadata: {labels: *labels}, spec: {containers: [{name: zookeeper, image: zookeeper}]}}
              volumeClaimTemplates:
                - {metadata: {name: data}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}
            END
            kubectl wait --for=create --timeout=90s pvc/data-shop-zookeeper-0
            """);
        Assert.Contains("does not run silos. To import", await place.RunAsync(Upgrade, exitCode: 1));
        await place.RunAsync("kubectl delete statefulset shop-zookeeper");
        Assert.Contains("has the labels of ZooKeeper. To import", await place.RunAsync(Upgrade, exitCode: 1));
        Assert.Equal(
            "secret/sh.helm.release.v1.shop.v1\nconfigmap/kube-root-ca.crt\n",
            await place.RunAsync("kubectl get secret,configmap,job,svc -o name"));
    }

    [Fact]
    public async Task Upgrade_of_the_chart_itself_cannot_rename_the_silos()
    {
        await using var place = await TestNamespace.CreateAsync(cluster);
        // Without their service account, no pods start.
        await place.RunAsync($"helm install shop {ChartTests.Chart} --no-hooks --set serviceAccountName=missing");
        string error = await place.RunAsync($"helm upgrade shop {ChartTests.Chart} --set nameOverride=other", exitCode: 1);
        Assert.Contains("shop-other would not have their data", error);
    }

    private static async Task InstallParentAsync(TestNamespace place)
    {
        string values = (await Manual.ReadAsync("nameOverride: zookeeper"))
            .Replace("enabled: true", "enabled: false").Replace("replicaCount: 3", "replicaCount: 1, minReadySeconds: 0");
        await place.RunAsync($$"""
            helm package {{ChartTests.Chart}} -d shop/charts
            echo '{{values}}' > shop/values.yaml
            echo '{apiVersion: v2, name: shop, version: 1.0.0,
              dependencies: [{name: coordination, alias: zookeeper, version: "*", condition: zookeeper.enabled}]}' > shop/Chart.yaml
            helm install shop ./shop
            """);
    }
}
