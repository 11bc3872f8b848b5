using System.Diagnostics;
using System.Text;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace Coordination.Deployment.Tests.Kubernetes;

/// <summary>The variables, volumes and command of a pod's container. Like the kubelet, a pod resolves them at each start.</summary>
internal sealed partial class PodContainer(TestNamespace place, TestPod pod)
{
    private readonly Dictionary<string, string> _variables = [];
    private readonly List<TestImage.Mount> _mounts = [new(place.HostsFolder, "/node", IsReadOnly: true)];

    public JsonNode Spec { get; } = pod.Spec["containers"]!.AsArray().Single()!;

    public IEnumerable<string> Command =>
        (Spec["command"] is null ? TestImage.Entrypoint : Texts(Spec["command"])).Concat(Texts(Spec["args"])).Select(Expand);

    public static IEnumerable<string> Texts(JsonNode? array) => Items(array).Select(static item => $"{item}");

    public ProcessStartInfo StartInfo(IEnumerable<string> command) =>
        place.Plane.Image.StartInfo(place.Networks.NamespaceOf(pod.Slot), _mounts, _variables, command);

    /// <exception cref="KeyNotFoundException">An object or a key does not exist yet.</exception>
    public async Task ResolveAsync()
    {
        Assert.Null(pod.Spec["initContainers"]);
        Assert.Equal(TestImage.User, (int)pod.Spec["securityContext"]!["runAsUser"]!);
        foreach (var source in Items(Spec["envFrom"]).Select(static source => source["configMapRef"]!))
        {
            foreach (var (name, value) in await ReadAsync("configmaps", source["name"], IsOptional(source)))
                _variables[name] = value;
        }
        foreach (var variable in Items(Spec["env"]))
        {
            if ((variable["valueFrom"] is { } source ? await ReadValueAsync(source) : Expand($"{variable["value"]}")) is { } value)
                _variables[$"{variable["name"]}"] = value;
        }
        foreach (var mount in Items(Spec["volumeMounts"]))
        {
            var volume = Items(pod.Spec["volumes"]).Single(volume => $"{volume["name"]}" == $"{mount["name"]}");
            _mounts.Add(new(await CreateVolumeAsync(volume), $"{mount["mountPath"]}", (bool?)mount["readOnly"] == true));
        }
    }

    private static IEnumerable<JsonNode> Items(JsonNode? array) => array?.AsArray().OfType<JsonNode>() ?? [];

    private static bool IsOptional(JsonNode reference) => (bool?)reference["optional"] == true;

    [GeneratedRegex(@"\$\$|\$\(([^)]*)\)")]
    private static partial Regex Reference();

    private string Expand(string text) => Reference().Replace(
        text, match => match.Value == "$$" ? "$" : _variables.GetValueOrDefault(match.Groups[1].Value, match.Value));

    private async Task<string?> ReadValueAsync(JsonNode source)
    {
        if (source["secretKeyRef"] is { } reference)
        {
            var secret = await ReadAsync("secrets", reference["name"], IsOptional(reference));
            return IsOptional(reference) ? secret.GetValueOrDefault($"{reference["key"]}") : secret[$"{reference["key"]}"];
        }
        return $"{source["fieldRef"]!["fieldPath"]}".Split('\'') switch
        {
            ["status.podIP"] => $"{pod.Address}",
            ["metadata.labels[", var label, "]"] => $"{pod.Labels[label]}",
            _ => throw new NotSupportedException($"{source}"),
        };
    }

    private async Task<Dictionary<string, string>> ReadAsync(string kind, JsonNode? name, bool isOptional = false) =>
        (await ReadBytesAsync(kind, name, isOptional))
        .ToDictionary(static item => item.Key, static item => Encoding.UTF8.GetString(item.Value));

    private async Task<Dictionary<string, byte[]>> ReadBytesAsync(string kind, JsonNode? name, bool isOptional = false)
    {
        var found = await place.SendAsync(HttpMethod.Get, $"{kind}/{name}");
        if (found is null && !isOptional)
            throw new KeyNotFoundException($"{kind}/{name}");
        return (found?["data"]?.AsObject() ?? []).ToDictionary(
            static item => item.Key,
            item => kind == "secrets" ? Convert.FromBase64String($"{item.Value}") : Encoding.UTF8.GetBytes($"{item.Value}"));
    }

    private async Task<string> CreateVolumeAsync(JsonNode volume)
    {
        if (volume["persistentVolumeClaim"] is { } reference)
        {
            string path = $"persistentvolumeclaims/{reference["claimName"]}";
            var bound = JsonNode.Parse("""{"status": {"phase": "Bound"}}""");
            var claim = await place.SendAsync(HttpMethod.Patch, $"{path}/status", bound);
            return place.Plane.Image.CreateVolume($"{(claim ?? throw new KeyNotFoundException(path))["metadata"]!["uid"]}");
        }
        string folder = place.Plane.Image.CreateVolume($"{pod.Id}-{volume["name"]}");
        if (volume["emptyDir"] is not null)
            return folder;
        var secret = volume["secret"] ?? throw new NotSupportedException($"{volume}");
        var files = await ReadBytesAsync("secrets", secret["secretName"]);
        if (secret["items"] is { } items)
            files = Items(items).ToDictionary(static item => $"{item["path"]}", item => files[$"{item["key"]}"]);
        foreach (var (name, bytes) in files)
            await File.WriteAllBytesAsync(Path.Combine(folder, name), bytes);
        return folder;
    }
}
