using System.Diagnostics;
using System.Net;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using YamlDotNet.Core;
using YamlDotNet.Core.Events;
using YamlDotNet.Serialization;

namespace Coordination.Deployment.Tests.Packages;

/// <summary>The files in deploy.</summary>
public sealed partial class DeploymentTests
{
    private static readonly string s_folder = Path.Combine(RepositoryRoot.Path, "deploy");
    private static readonly string[] s_manifests = ["one-silo.yaml", "cluster.yaml", "ensemble.yaml"];
    private static readonly string[] s_probes = ["startupProbe", "livenessProbe", "readinessProbe"];

    [LinuxFact]
    public async Task Systemd_accepts_the_unit()
    {
        using var folder = new TemporaryDirectory();
        string file = folder.Combine("coordination.service");
        string unit = await File.ReadAllTextAsync(Path.Combine(s_folder, "systemd", "coordination.service"));
        CheckOptions(unit);
        // systemd checks that the program exists.
        await File.WriteAllTextAsync(file, PackedLibraries.Replace(unit, "/opt/coordination/coordination serve", "/bin/true"));
        // The machine's other units have warnings of their own.
        var verify = new ProcessStartInfo("systemd-analyze", ["verify", "--man=no", "--recursive-errors=no", file]);
        Assert.Empty(await ClientProgram.RunAsync(verify, "systemd", TimeSpan.FromSeconds(30)));
    }

    [Fact]
    public void Unit_waits_for_the_disks_that_the_manual_mounts()
    {
        string page = File.ReadAllText(Path.Combine(s_folder, "..", "docs", "operate", "deployment.md"));
        var disks = page.Split('`').Where(static text => text.StartsWith("/var/lib/private/", StringComparison.Ordinal)).Distinct();
        string[] unit = File.ReadAllLines(Path.Combine(s_folder, "systemd", "coordination.service"));
        Assert.Contains($"RequiresMountsFor={string.Join(' ', disks)}", unit);
    }

    [Fact]
    public void Kubernetes_objects_refer_to_each_other()
    {
        foreach (string manifest in s_manifests)
        {
            string text = ReadManifest(manifest);
            CheckOptions(text);
            var objects = Parse(text);
            var statefulSet = objects.Single(static item => $"{item["kind"]}" == "StatefulSet")["spec"]!;
            var labels = statefulSet["template"]!["metadata"]!["labels"];
            var services = objects.Where(static item => $"{item["kind"]}" == "Service").ToList();
            Assert.All(services, service => Assert.True(JsonNode.DeepEquals(labels, service["spec"]!["selector"])));
            var headless = services.Single(service => $"{service["metadata"]!["name"]}" == $"{statefulSet["serviceName"]}");
            Assert.Equal("None", $"{headless["spec"]!["clusterIP"]}");
            var container = Container(statefulSet);
            Assert.All(s_probes, probe => Assert.Equal("http", $"{container[probe]!["httpGet"]!["port"]}"));
            var ports = container["ports"]!.AsArray().ToDictionary(static port => $"{port!["name"]}", static port => $"{port!["containerPort"]}");
            // The ports of the image.
            Assert.Equal(("2181", "8080"), (ports["client"], ports["http"]));
        }
    }

    [Fact]
    public async Task Silo_answers_the_probes()
    {
        var paths = s_manifests.SelectMany(static manifest => Parse(ReadManifest(manifest)))
            .Where(static item => $"{item["kind"]}" == "StatefulSet").Select(static item => Container(item["spec"]!))
            .SelectMany(static container => s_probes.Select(probe => $"{container[probe]!["httpGet"]!["path"]}")).Distinct();
        int port = FreePort.Take();
        await using var silo = await TestSilo.StartAsync(new TestSiloOptions { Arguments = ["--http-port", $"{port}"] });
        using var client = new HttpClient { BaseAddress = new Uri($"http://127.0.0.1:{port}") };
        foreach (string path in paths)
        {
            using var response = await client.GetAsync(path);
            Assert.Equal(HttpStatusCode.OK, response.StatusCode);
        }
    }

    private static string ReadManifest(string name) => File.ReadAllText(Path.Combine(s_folder, "kubernetes", name));

    private static JsonNode Container(JsonNode statefulSet) =>
        statefulSet["template"]!["spec"]!["containers"]!.AsArray().Single()!;

    /// <summary>Checks that the environment variables for the silo are options.</summary>
    private static void CheckOptions(string text)
    {
        string page = File.ReadAllText(Path.Combine(RepositoryRoot.Path, "docs", "reference", "options.md"));
        var variables = Variable().Matches(text).Select(static match => match.Groups[1].Value).ToList();
        Assert.NotEmpty(variables);
        Assert.All(variables, name =>
            Assert.Contains($"| `--{name.ToLowerInvariant().Replace('_', '-')}` |", page, StringComparison.Ordinal));
    }

    internal static List<JsonNode> Parse(string yaml)
    {
        var parser = new Parser(new StringReader(yaml));
        var deserializer = new DeserializerBuilder().Build();
        var serializer = new SerializerBuilder().JsonCompatible().Build();
        var objects = new List<JsonNode>();
        parser.Consume<StreamStart>();
        while (parser.Accept<DocumentStart>(out _))
            objects.Add(JsonNode.Parse(serializer.Serialize(deserializer.Deserialize(parser)))!);
        return objects;
    }

    // COORDINATION_DIGEST and COORDINATION_DIGEST_HOSTS are for the command-line tool.
    [GeneratedRegex(@"(?:name: |Environment=)COORDINATION_(?!DIGEST(?:_HOSTS)?\b)(\w+)")]
    private static partial Regex Variable();
}
