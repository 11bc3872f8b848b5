using System.Diagnostics;
using System.Globalization;
using System.Security.Cryptography;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Coordination.Deployment.Tests.Packages;

namespace Coordination.Deployment.Tests.Kubernetes;

/// <summary>What Helm makes of the chart without a cluster.</summary>
[Trait("Length", "long")]
public sealed class ChartTests
{
    public const string Chart = "deploy/helm/coordination";

    private const string Monitoring = "monitoring.serviceMonitor=true,monitoring.alerts=true";
    private const string Gateway = "gateway.enabled=true";
    private const string Schedulers = "networkPolicy.gatewayFrom[0].podSelector.matchLabels.app=scheduler";
    private const string Clients = "networkPolicy.clientsFrom[0].podSelector.matchLabels.app=client";
    private const string OnlyTlsClients = "tls.existingSecret=tls,tls.clients=true,tls.plainClients=false";

    [Theory]
    [InlineData("values.yaml")]
    [InlineData("values-standalone.yaml")]
    [InlineData("values-postgresql.yaml")]
    public async Task Lint_accepts_the_values(string file)
    {
        await HelmAsync(0, "lint", "--strict", Chart, "-f", $"{Chart}/{file}");
        await HelmAsync(
            0, "lint", "--strict", Chart, "-f", $"{Chart}/{file}", "--set", Monitoring, "--set", "backup.enabled=true",
            "--set", "tls.existingSecret=tls,tls.clients=true,tls.plainClients=false,tls.silos=true,spread.nodes=required");
    }

    [Theory]
    [InlineData("replica=5", "replica")]
    [InlineData("fullnameOverride=Zoo", "names a Service")]
    [InlineData("options.digest-algorithm=SHA3-256", "options.digest-algorithm must be")]
    [InlineData("replicas=0", "replicas")]
    [InlineData("tls.client=true", "client")]
    [InlineData("mode=standalone", "needs replicas=1")]
    [InlineData("tls.silos=true", "need tls.existingSecret")]
    [InlineData("tls.plainClients=false", "needs tls.clients=true")]
    [InlineData("monitoring.alerts=true", "needs monitoring.serviceMonitor")]
    [InlineData("options.server-id=1", "options.server-id is not allowed")]
    [InlineData("options.ServerId=1", "ServerId")]
    [InlineData("existingSecret=", "set existingSecret")]
    [InlineData(Gateway, "needs tls.silos=true, or peers")]
    [InlineData($"{Gateway},{Schedulers},networkPolicy.enabled=false", "needs tls.silos=true, or peers")]
    [InlineData($"{Gateway},{Schedulers},{OnlyTlsClients}", "would admit clients without TLS")]
    [InlineData($"{Gateway},{Schedulers},options.gateway-port=0", "options.gateway-port is not allowed")]
    public async Task Mistake_in_the_values_is_named(string setting, string message) =>
        Assert.Contains(message, await HelmAsync(1, "template", "coordination", Chart, "--set", setting));

    [Fact]
    public async Task Plain_manifest_is_the_output_of_the_chart()
    {
        await HelmAsync(0, "version");
        var generate = new ProcessStartInfo("sh", ["-c", "deploy/kubernetes/generate.sh 2>/dev/null"]);
        generate.WorkingDirectory = RepositoryRoot.Path;
        Assert.Equal((0, Read("deploy/kubernetes/ensemble.yaml")), await ChildProcess.RunAsync(generate));
    }

    [Fact]
    public async Task Options_reach_the_silo_unchanged()
    {
        using var folder = new TemporaryDirectory();
        await File.WriteAllTextAsync(folder.Combine("values.yaml"), """
            options: {jute-max-buffer: 10000000, skip-acl: false, four-letter-words: [srvr, mntr], super-user: 'a "$(B)": #c'}
            """);
        var silos = Find(await RenderAsync("-f", folder.Combine("values.yaml")), "StatefulSet");
        Assert.Equal(
            ["--four-letter-words=srvr,mntr", "--jute-max-buffer=10000000", "--skip-acl=false", "--super-user=a \"$$(B)\": #c"],
            Texts(silos["template"]!["spec"]!["containers"]![0]!["args"]).Skip(1));
    }

    [Fact]
    public async Task Alerts_are_those_of_the_repository_for_the_job_of_the_release()
    {
        var objects = await RenderAsync("--set", Monitoring, "--namespace", "shop");
        var endpoint = Find(objects, "ServiceMonitor")["endpoints"]![0]!;
        Assert.Equal("coordination/shop/zk", $"{endpoint["relabelings"]![0]!["replacement"]}");
        Assert.Single(objects, item => $"{item["kind"]}" == "Service"
            && item["spec"]!["ports"]!.AsArray().Any(port => $"{port!["name"]}" == $"{endpoint["port"]}"));
        string rules = PackedLibraries.Replace(
            Read("deploy/monitoring/alerts.yml"), "job=~\"coordination.*\"", "job=\"coordination/shop/zk\"");
        Assert.DoesNotContain("job=~", rules);
        Assert.Equal($"{DeploymentTests.Parse(rules).Single()}", $"{Find(objects, "PrometheusRule")}");
    }

    [Theory]
    [InlineData("ensemble")]
    [InlineData("postgresql")]
    public async Task Plain_port_admits_only_silos_and_hooks_if_clients_need_TLS(string mode)
    {
        var objects = await RenderAsync("--set", $"{OnlyTlsClients},mode={mode}");
        var peers = Find(objects, "NetworkPolicy")["ingress"]!.AsArray()
            .Where(static rule => rule!["ports"]?.AsArray().Any(static port => $"{port!["port"]}" == "client") ?? true)
            .Select(static rule => Sorted(rule!["from"]!.AsArray().Single()!["podSelector"]!["matchLabels"]!));
        var pods = objects.Select(static item => PodOf(item)?["metadata"]!["labels"]).OfType<JsonNode>();
        Assert.Equal(pods.Select(Sorted).Distinct().Order(), peers.Order());

        static string Sorted(JsonNode labels) => string.Join(',', labels.AsObject().Select(static label => $"{label}").Order());
    }

    [Theory]
    [InlineData(Schedulers)]
    // As after --reuse-values from a chart without these values.
    [InlineData("gateway=null,hooks=null,networkPolicy.gatewayFrom=null")]
    public async Task Gateway_is_closed_by_default(string setting)
    {
        var objects = await RenderAsync("--set", setting);
        Assert.All(objects, static item => Assert.DoesNotContain("gateway", $"{item}"));
        Assert.DoesNotContain("orleans", $"{Find(objects, "NetworkPolicy")}");
    }

    [Theory]
    [InlineData($"{Schedulers},{Clients}", "scheduler", "0.0.0.0")]
    [InlineData($"{Clients},mode=standalone,replicas=1", "client", "0.0.0.0")]
    [InlineData($"{OnlyTlsClients},tls.silos=true,mode=postgresql,ipv6=true", null, "::")]
    public async Task Gateway_has_its_own_internal_service_and_peers(string setting, string? peer, string address)
    {
        var objects = await RenderAsync("--set", $"{Gateway},service.type=LoadBalancer,{setting}");
        var service = Assert.Single(objects, static item => $"{item["kind"]}" == "Service" && $"{item}".Contains("30000"));
        Assert.Equal("zk-gateway ClusterIP", $"{service["metadata"]!["name"]} {service["spec"]!["type"]}");
        string target = $"{Assert.Single(service["spec"]!["ports"]!.AsArray())!["targetPort"]}";
        var silo = Find(objects, "StatefulSet")["template"]!["spec"]!["containers"]![0]!;
        Assert.Contains(silo["ports"]!.AsArray(), port => $"{port!["name"]} {port["containerPort"]}" == $"{target} 30000");
        Assert.Equal(
            [$"--gateway-address={address}", "--gateway-port=30000"],
            Texts(silo["args"]).Where(static argument => argument.Contains("gateway")));
        var rule = Assert.Single(Find(objects, "NetworkPolicy")["ingress"]!.AsArray(), each => $"{each}".Contains(target))!;
        Assert.Single(rule["ports"]!.AsArray());
        Assert.Equal(peer, (string?)rule["from"]?.AsArray().Single()!["podSelector"]!["matchLabels"]!["app"]);
    }

    [Fact]
    public async Task Test_is_a_pod_that_stays_for_its_logs()
    {
        var metadata = Assert.Single(await RenderAsync(), static item => $"{item["kind"]}" == "Pod")["metadata"]!;
        Assert.Equal("zk-test", $"{metadata["name"]}");
        Assert.Equal("test", $"{metadata["annotations"]!["helm.sh/hook"]}");
        Assert.Equal("before-hook-creation", $"{metadata["annotations"]!["helm.sh/hook-delete-policy"]}");
    }

    [Fact]
    public async Task Output_without_a_cluster_never_allows_founding()
    {
        var settings = Assert.Single(await RenderAsync(), static item => $"{item["kind"]}" == "ConfigMap");
        Assert.Equal("true", $"{settings["data"]!["COORDINATION_NO_FOUNDING"]}");
    }

    [Theory]
    [InlineData("ensemble", 160)]
    [InlineData("postgresql", 45)]
    public async Task Ready_or_draining_pod_pauses_before_it_stops_and_has_time_for_that(string mode, int limit)
    {
        var pod = Find(await RenderAsync("--set", $"mode={mode},minReadySeconds=40"), "StatefulSet")["template"]!["spec"]!;
        string[] hook = [.. Texts(pod["containers"]![0]!["lifecycle"]!["preStop"]!["exec"]!["command"])];
        Assert.Equal(["timeout", $"{limit}"], hook[..2]);
        Assert.Contains("\nsleep 40\n", hook[^1]);
        Assert.DoesNotMatch("healthcheck.sh (?!--or-draining)", hook[^1]);
        Assert.InRange(int.Parse($"{pod["terminationGracePeriodSeconds"]}", CultureInfo.InvariantCulture) - limit, 25, 30);
    }

    [Fact]
    public async Task Chart_replaces_the_ZooKeeper_of_another_chart()
    {
        using var folder = new TemporaryDirectory();
        await HelmAsync(0, "package", Chart, "--destination", folder.Combine("charts"));
        await File.WriteAllTextAsync(folder.Combine("Chart.yaml"), """
            {apiVersion: v2, name: shop, version: 1.0.0,
              dependencies: [{name: coordination, alias: zookeeper, version: "*", condition: zookeeper.enabled}]}
            """);
        await File.WriteAllTextAsync(folder.Combine("values.yaml"), """
            global: {imageRegistry: registry.example.org, imagePullSecrets: [{name: pull}], defaultStorageClass: fast}
            zookeeper: {enabled: true, nameOverride: zookeeper, replicaCount: 5, service: {port: 2182}, existingSecret: secret}
            """);
        string text = await HelmAsync(0, "template", "shop", folder.Path);
        var objects = DeploymentTests.Parse(text);
        Assert.All(objects, static item => Assert.StartsWith("shop-zookeeper", $"{item["metadata"]!["name"]}"));
        Assert.Contains("4=shop-zookeeper-4.shop-zookeeper-silos:2888", text);
        Assert.Contains("port: 2182\n      targetPort: client", text);
        Assert.Equal("fast", $"{Find(objects, "StatefulSet")["volumeClaimTemplates"]![0]!["spec"]!["storageClassName"]}");
        Assert.All(PodsOf(objects), static pod =>
        {
            Assert.StartsWith("registry.example.org/coordination:", $"{pod["spec"]!["containers"]![0]!["image"]}");
            Assert.Equal("pull", $"{pod["spec"]!["imagePullSecrets"]![0]!["name"]}");
        });
    }

    [Fact]
    public async Task Values_of_pods_apply_to_silos_and_hooks()
    {
        var objects = await RenderAsync(
            "--set", "podLabels.a=pod,commonLabels.b=all,podAnnotations.c=note,openShift=true",
            "--set", "containerSecurityContext.procMount=Default",
            "--set", "affinity.nodeAffinity.preferredDuringSchedulingIgnoredDuringExecution[0].weight=7");
        Assert.All(objects, static item => Assert.Equal("all", $"{item["metadata"]!["labels"]!["b"]}"));
        Assert.All(PodsOf(objects), static pod =>
        {
            var (metadata, spec) = (pod["metadata"]!, pod["spec"]!);
            Assert.Equal("pod all note", $"{metadata["labels"]!["a"]} {metadata["labels"]!["b"]} {metadata["annotations"]!["c"]}");
            Assert.NotNull(spec["affinity"]!["nodeAffinity"]);
            Assert.DoesNotContain("1654", $"{spec}");
            var context = spec["containers"]![0]!["securityContext"]!;
            Assert.Equal("Default true", $"{context["procMount"]} {context["readOnlyRootFilesystem"]}");
        });
    }

    [Fact]
    public async Task Values_of_hooks_override_those_of_pods()
    {
        var objects = await RenderAsync(
            "--set", "podLabels.a=on,podLabels.b=kept,podAnnotations.c=on,podAnnotations.d=kept",
            "--set", @"hooks.podLabels.a=off,hooks.podAnnotations.c=,hooks.podLabels.app\.kubernetes\.io/name=coordination");
        Assert.All(PodsOf(objects), static pod =>
        {
            var (labels, notes) = (pod["metadata"]!["labels"]!, pod["metadata"]!["annotations"]!);
            Assert.Equal(
                $"{pod.Root["kind"]}" == "StatefulSet" ? "coordination,on,kept,on,kept" : "coordination-hook,off,kept,,kept",
                $"{labels["app.kubernetes.io/name"]},{labels["a"]},{labels["b"]},{notes["c"]},{notes["d"]}");
        });
    }

    [Theory]
    [InlineData("replicas=3", "", "memory=256Mi")]
    // As after --reuse-values from a chart without hooks.resources.
    [InlineData("resources.limits.cpu=2,hooks=null", "2", "cpu=2 memory=256Mi")]
    [InlineData("resources.limits.ephemeral-storage=1Gi", "", "ephemeral-storage=1Gi memory=256Mi")]
    [InlineData("resources.limits.cpu=2,hooks.resources.limits.cpu=500m", "2", "cpu=500m memory=256Mi")]
    public async Task Hooks_have_each_limit_that_silos_have(string setting, string siloCpu, string hookLimits) =>
        Assert.All(PodsOf(await RenderAsync("--set", setting)), pod =>
        {
            var limits = pod["spec"]!["containers"]![0]!["resources"]!["limits"]!.AsObject();
            if ($"{pod.Root["kind"]}" != "StatefulSet")
                Assert.Equal(hookLimits, string.Join(' ', limits.Select(static limit => $"{limit.Key}={limit.Value}")));
            else
                Assert.Equal(siloCpu, $"{limits["cpu"]}");
        });

    [Theory]
    [InlineData("mode=ensemble", "2181", "2181 8080 11111 2888")]
    [InlineData("mode=postgresql,tls.existingSecret=tls,tls.clients=true", "2181 2281", "2181 2281 8080 11111")]
    [InlineData("mode=standalone,replicas=1", "2181", "2181 8080")]
    public async Task Only_the_headless_service_has_the_ports_between_silos(string setting, string clients, string headless) =>
        Assert.Equal(
            [clients, headless],
            (await RenderAsync("--set", setting)).Where(static item => $"{item["kind"]}" == "Service")
            .Select(static item => string.Join(' ', item["spec"]!["ports"]!.AsArray().Select(static port => port!["port"]))));

    [Theory]
    [InlineData("image.tag=other", "Never")]
    [InlineData("image.pullPolicy=Always", "Always")]
    [InlineData("image.registry=registry.example.org", "IfNotPresent")]
    [InlineData("global.imageRegistry=registry.example.org", "IfNotPresent")]
    [InlineData("image.repository=shop/coordination", "IfNotPresent")]
    public async Task Image_is_pulled_only_if_the_user_names_its_source_or_a_policy(string setting, string policy) => Assert.All(
        PodsOf(await RenderAsync("--set", setting)),
        pod => Assert.Equal(policy, $"{pod["spec"]!["containers"]![0]!["imagePullPolicy"]}"));

    [Theory]
    [InlineData("global.storageClass=-")]
    [InlineData("global.defaultStorageClass=fast,storage.className=-,backup.className=-")]
    public async Task Hyphen_is_the_empty_storage_class(string setting)
    {
        var objects = await RenderAsync("--set", $"backup.enabled=true,{setting}");
        Assert.Equal("", (string?)Find(objects, "StatefulSet")["volumeClaimTemplates"]![0]!["spec"]!["storageClassName"]);
        Assert.Equal("", (string?)Find(objects, "PersistentVolumeClaim")["storageClassName"]);
    }

    [Theory]
    [InlineData("backup.enabled=true", "")]
    [InlineData("backup.enabled=true,backup.changes=true", "--backup-changes=true")]
    [InlineData("backup.enabled=true,backup.changes=false", "--backup-changes=false")]
    public async Task Silos_get_the_choice_of_change_files_only_if_it_is_set(string setting, string option) => Assert.Equal(
        option, Regex.Match($"{Find(await RenderAsync("--set", setting), "StatefulSet")}", @"--backup-changes=\w*").Value);

    [Fact]
    public async Task All_ports_listen_on_IPv6_if_requested()
    {
        var silos = Find(await RenderAsync("--set", "ipv6=true,tls.existingSecret=tls,tls.clients=true"), "StatefulSet");
        Assert.Equal(
            ["--http-address=::", "--client-address=::", "--secure-client-address=::"],
            Texts(silos["template"]!["spec"]!["containers"]![0]!["args"]).Where(static arg => arg.Contains("addr")));
    }

    [Theory]
    [InlineData("SHA1")]
    [InlineData("sha-256")]
    [InlineData("SHA-512")]
    [InlineData("MD5")]
    public async Task Superuser_is_hashed_with_the_algorithm_of_the_silo(string algorithm)
    {
        var silos = Find(await RenderAsync("--set", $"options.digest-algorithm={algorithm}"), "StatefulSet");
        string script = PackedLibraries.Replace(
            $"{silos["template"]!["spec"]!["containers"]![0]!["command"]![2]}", "exec sh /entrypoint.sh", "env");
        var shell = new ProcessStartInfo("busybox", ["sh", "-ec", $"xxd() {{ busybox xxd \"$@\"; }}\n{script}"]);
        shell.Environment["COORDINATION_DIGEST"] = "super:secret";
        var name = new HashAlgorithmName(algorithm.ToUpperInvariant().Replace("-", ""));
        Assert.Contains(
            $"COORDINATION_SUPER_DIGEST=super:{Convert.ToBase64String(CryptographicOperations.HashData(name, "super:secret"u8))}\n",
            await ClientProgram.RunAsync(shell, "busybox", Wait.Timeout));
    }

    // Those of the StatefulSet and of three hooks.
    private static List<JsonNode> PodsOf(List<JsonNode> objects)
    {
        List<JsonNode> pods = [.. objects.Select(PodOf).OfType<JsonNode>()];
        Assert.Equal(4, pods.Count);
        return pods;
    }

    private static JsonNode? PodOf(JsonNode item) => $"{item["kind"]}" == "Pod" ? item : item["spec"]?["template"];

    private static IEnumerable<string> Texts(JsonNode? list) => list!.AsArray().Select(static item => $"{item}");

    private static string Read(string file) => File.ReadAllText(Path.Combine(RepositoryRoot.Path, file));

    private static JsonNode Find(List<JsonNode> objects, string kind) => objects.Single(item => $"{item["kind"]}" == kind)["spec"]!;

    private static async Task<List<JsonNode>> RenderAsync(params string[] arguments)
    {
        using var folder = new TemporaryDirectory();
        await HelmAsync(0, ["template", "zk", Chart, "--set", "existingSecret=zk", "--output-dir", folder.Path, .. arguments]);
        return
        [
            .. Directory.GetFiles(folder.Path, "*.yaml", SearchOption.AllDirectories)
                .SelectMany(static file => DeploymentTests.Parse(File.ReadAllText(file))),
        ];
    }

    private static async Task<string> HelmAsync(int exitCode, params string[] arguments)
    {
        var start = new ProcessStartInfo("helm", arguments) { WorkingDirectory = RepositoryRoot.Path };
        var result = await ChildProcess.RunAsync(start, "helm");
        Assert.True(result.ExitCode == exitCode, result.Output);
        return result.Output;
    }
}
