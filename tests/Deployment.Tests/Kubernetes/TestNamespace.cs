using System.Collections.Concurrent;
using System.Diagnostics;
using System.Net;
using System.Text.Json.Nodes;
using Coordination.Client;

namespace Coordination.Deployment.Tests.Kubernetes;

/// <summary>A namespace whose pods run as processes. It stands in for the scheduler, the kubelet, the volumes and DNS. Services
/// with an address of their own, network policies and resource limits have no effect.</summary>
public sealed class TestNamespace : IAsyncDisposable
{
    // More than pods run at once, and used in turn: a pod that is created again has another address.
    private const int Addresses = 8;

    private readonly ConcurrentQueue<TestPod> _pods = [];
    private readonly CancellationTokenSource _stopping = new();
    private readonly Lock _hosts = new();
    private Task _running = Task.CompletedTask;

    private TestNamespace(ControlPlane plane, SiloNetworks networks)
    {
        (Plane, Networks) = (plane, networks);
        HostsFolder = plane.Image.CreateVolume(Name);
        TestAddress = networks.JoinTestToSilos();
    }

    public string Name { get; } = $"test-{Guid.NewGuid():N}";

    public ControlPlane Plane { get; }

    public SiloNetworks Networks { get; }

    /// <summary>The address at which pods reach the test process.</summary>
    public IPAddress TestAddress { get; }

    public string HostsFolder { get; }

    /// <summary>All pods that there have been, the oldest first.</summary>
    public IReadOnlyCollection<TestPod> Pods => _pods;

    /// <summary>For each silo that was sent SIGTERM: how many others were ready.</summary>
    public ConcurrentQueue<int> ReadyAtStops { get; } = [];

    public string Output => $"{_running.Exception}{string.Concat(_pods.Select(static pod => $"\n== {pod.Name}\n{pod.Output}"))}";

    public static async Task<TestNamespace> CreateAsync(ControlPlane plane)
    {
        await plane.StartAsync();
        var created = new TestNamespace(plane, await SiloNetworks.MakeAsync(Addresses));
        var labels = new JsonObject { ["pod-security.kubernetes.io/enforce"] = "restricted" };
        var metadata = new JsonObject { ["name"] = created.Name, ["labels"] = labels };
        await plane.SendAsync(HttpMethod.Post, "namespaces", new JsonObject { ["metadata"] = metadata });
        await Wait.UntilAsync(async () => await created.SendAsync(HttpMethod.Get, "serviceaccounts/default") is not null);
        created._running = Task.Run(created.RunPodsAsync);
        return created;
    }

    /// <summary>The latest pod with a name, or with a name that begins so.</summary>
    public TestPod Pod(string name) => _pods.Last(pod => pod.Name.StartsWith(name, StringComparison.Ordinal));

    public Task<JsonNode?> SendAsync(HttpMethod method, string path, JsonNode? body = null) =>
        Plane.SendAsync(method, $"namespaces/{Name}/{path}", body);

    /// <summary>Runs lines of a shell whose <c>helm</c> and <c>kubectl</c> use this namespace, and checks the exit code.</summary>
    public async Task<string> RunAsync(string commands, int exitCode = 0)
    {
        string script = $"kubectl() {{ command kubectl -n {Name} \"$@\"; }}\n{commands}";
        var start = Plane.StartInfo("bash", "-eo", "pipefail", "-c", script);
        start.Environment["HELM_NAMESPACE"] = Name;
        return await RunAsync(start, exitCode);
    }

    public async Task<string> RunAsync(ProcessStartInfo start, int exitCode)
    {
        await using var program = new RunningProgram(start);
        await WaitUntilAsync(() => program.Exit.IsCompleted, () => $"{start.ArgumentList[^1]}\n{program.Output}");
        Assert.True(await program.Exit == exitCode, $"{start.ArgumentList[^1]}\n{await program.Exit}: {program.Output}{Output}");
        return program.Output;
    }

    public Task<CoordinationClient> ConnectAsync() => CoordinationClient.ConnectAsync(new CoordinationClientOptions
    {
        ConnectionString = string.Join(',', Enumerable.Range(0, Addresses).Select(slot => $"{Networks.SiloAddressOf(slot)}:2181")),
        SessionTimeout = TimeSpan.FromSeconds(30),
        InitialConnectTimeout = Wait.Timeout,
    });

    /// <summary>Also fails if a silo has exited with an error, or has failed its liveness probe.</summary>
    public async Task WaitUntilAsync(Func<bool> condition, Func<string>? subject = null)
    {
        await Wait.UntilAsync(() => condition() || HasFailed(), 2 * Wait.Timeout, () => subject?.Invoke() + Output);
        Assert.False(HasFailed(), Output);

        bool HasFailed() => _running.IsFaulted || _pods.Any(static pod => pod.HasFailed || pod.Completion.IsFaulted);
    }

    /// <summary>Writes the names that the headless services give the pods.</summary>
    public async Task PublishNamesAsync()
    {
        var services = (await SendAsync(HttpMethod.Get, "services"))!["items"]!.AsArray();
        lock (_hosts)
        {
            var lines = _pods.Where(pod => pod.HasAddress && services.Any(service => IsNamedBy(pod, service!)))
                .Select(static pod => $"{pod.Address} {pod.Name}.{pod.Spec["subdomain"]}");
            File.WriteAllLines($"{HostsFolder}/next", [$"{IPAddress.Loopback} localhost", .. lines]);
            File.Move($"{HostsFolder}/next", $"{HostsFolder}/hosts", overwrite: true);
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        await Task.WhenAll([_running, .. _pods.Select(static pod => pod.Completion)])
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await Networks.DisposeAsync();
        _stopping.Dispose();
    }

    private static bool IsNamedBy(TestPod pod, JsonNode service) =>
        $"{service["metadata"]!["name"]}" == $"{pod.Spec["subdomain"]}"
        && (pod.IsReady || (bool?)service["spec"]!["publishNotReadyAddresses"] == true);

    private async Task RunPodsAsync()
    {
        for (int slot = 0; ; await Task.Delay(200, _stopping.Token))
        {
            var listed = (await SendAsync(HttpMethod.Get, "pods"))!["items"]!.AsArray()
                .ToDictionary(static pod => $"{pod!["metadata"]!["uid"]}", static pod => pod!);
            foreach (var pod in _pods.Where(pod => !listed.TryGetValue(pod.Id, out var json) || IsDeleted(json)))
                pod.Delete();
            foreach (var json in listed.Where(each => !IsDeleted(each.Value) && _pods.All(pod => pod.Id != each.Key)))
            {
                do
                    slot = (slot + 1) % Addresses;
                while (_pods.Any(pod => pod.Slot == slot && pod.HasAddress));
                var pod = new TestPod(this, json.Value, slot);
                _pods.Enqueue(pod);
                pod.Start(_stopping.Token);
            }
        }

        static bool IsDeleted(JsonNode pod) => pod["metadata"]!["deletionTimestamp"] is not null;
    }
}
