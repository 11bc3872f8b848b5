using System.Net;
using System.Text.Json.Nodes;

namespace Coordination.Deployment.Tests.Kubernetes;

/// <summary>Runs the container of a pod with its probes and its hook, and reports its status, as the kubelet does.</summary>
public sealed class TestPod(TestNamespace place, JsonNode json, int slot)
{
    // Like the kubelet, it does not verify certificates.
    private static readonly HttpClient s_probes = new(new HttpClientHandler
    {
        UseProxy = false,
        ServerCertificateCustomValidationCallback = HttpClientHandler.DangerousAcceptAnyServerCertificateValidator,
    });

    private readonly ProcessOutput _output = new();
    private readonly TaskCompletionSource _deleted = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile TaskCompletionSource _killed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile PodContainer? _container;

    public string Id { get; } = $"{json["metadata"]!["uid"]}";

    public string Name { get; } = $"{json["metadata"]!["name"]}";

    public JsonNode Labels => json["metadata"]!["labels"]!;

    public JsonNode Spec { get; } = json["spec"]!;

    public int Slot => slot;

    public IPAddress Address => place.Networks.SiloAddressOf(slot);

    public bool HasAddress { get; private set; } = true;

    public bool IsReady { get; private set; }

    /// <summary>Whether the kubelet would have had to restart the container, although the test has not killed it.</summary>
    public bool HasFailed { get; private set; }

    public Task Completion { get; private set; } = Task.CompletedTask;

    /// <summary>That of the container and its hook.</summary>
    public string Output => $"{_output.All}{Completion.Exception}";

    private bool IsJob => $"{Spec["restartPolicy"]}" == "Never";

    public void Start(CancellationToken stopping) => Completion = Task.Run(() => RunAsync(stopping), CancellationToken.None);

    public void Delete() => _deleted.TrySetResult();

    /// <summary>Kills the container, and does not start it before <see cref="Resume"/>.</summary>
    public void Kill() => _killed.TrySetResult();

    public void Resume() => _killed = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Runs a command like <c>kubectl exec</c>, and checks the exit code.</summary>
    public Task<string> ExecuteAsync(string line) => place.RunAsync(_container!.StartInfo(["sh", "-c", line]), exitCode: 0);

    private async Task RunAsync(CancellationToken stopping)
    {
        // Only the pod of a node gets time to stop.
        await place.SendAsync(HttpMethod.Post, $"pods/{Name}/binding", JsonNode.Parse($$$"""
            {"metadata": {"name": "{{{Name}}}"}, "target": {"kind": "Node", "name": "test"}}
            """));
        await place.PublishNamesAsync();
        for (; !_deleted.Task.IsCompleted; await Task.Delay(500, stopping))
        {
            if (_killed.Task.IsCompleted || await TryResolveAsync() is not { } container)
                continue;
            int? exitCode = await RunContainerAsync(_container = container, stopping);
            await ReportAsync(isReady: false, !IsJob ? "Running" : exitCode == 0 ? "Succeeded" : "Failed");
            if (IsJob)
                break;
        }
        HasAddress = false;
        await place.PublishNamesAsync();
        await _deleted.Task.WaitAsync(stopping);
        await place.SendAsync(HttpMethod.Delete, $"pods/{Name}", JsonNode.Parse($$$"""
            {"gracePeriodSeconds": 0, "preconditions": {"uid": "{{{Id}}}"}}
            """));
    }

    private async Task<PodContainer?> TryResolveAsync()
    {
        var container = new PodContainer(place, this);
        try
        {
            await container.ResolveAsync();
            return container;
        }
        catch (KeyNotFoundException)
        {
            return null;
        }
    }

    private async Task<int?> RunContainerAsync(PodContainer container, CancellationToken stopping)
    {
        var killed = _killed.Task;
        await using var program = new RunningProgram(container.StartInfo(container.Command), _output);
        await ReportAsync(isReady: false);
        using var probing = CancellationTokenSource.CreateLinkedTokenSource(stopping);
        var probes = ProbeAsync(container.Spec, probing.Token);
        var first = await Task.WhenAny(program.Exit, probes, _deleted.Task, killed);
        if (first == _deleted.Task)
        {
            var grace = Task.Delay(TimeSpan.FromSeconds((int)Spec["terminationGracePeriodSeconds"]!), stopping);
            if (container.Spec["lifecycle"]?["preStop"] is { } hook)
            {
                var start = container.StartInfo(PodContainer.Texts(hook["exec"]!["command"]));
                await using var running = new RunningProgram(start, _output);
                await Task.WhenAny(running.Exit, grace);
            }
            place.ReadyAtStops.Enqueue(place.Pods.Count(pod => pod != this && pod.IsReady));
            await StopProbesAsync();
            program.Terminate();
            await Task.WhenAny(program.Exit, grace);
        }
        await StopProbesAsync();
        int? exitCode = program.Exit.IsCompleted ? await program.Exit : null;
        HasFailed |= first != killed && exitCode != 0 && !IsJob;
        return exitCode;

        async Task StopProbesAsync()
        {
            await probing.CancelAsync();
            await probes.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            IsReady = false;
        }
    }

    // Ends when the container has to be restarted.
    private async Task ProbeAsync(JsonNode container, CancellationToken cancellationToken)
    {
        if (container["startupProbe"] is null)
            await Task.Delay(Timeout.Infinite, cancellationToken);
        if (!await ChangeAsync("startupProbe", from: null))
            return;
        var liveness = ChangeAsync("livenessProbe", from: true);
        for (Task<bool> readiness; await Task.WhenAny(liveness, readiness = ChangeAsync("readinessProbe", IsReady)) != liveness;)
            await ReportAsync(await readiness);

        // Probes until the result differs from a known one, and returns it.
        async Task<bool> ChangeAsync(string name, bool? from)
        {
            var probe = container[name]!;
            for (int failures = 0; ; await Task.Delay(TimeSpan.FromSeconds((int)probe["periodSeconds"]!), cancellationToken))
            {
                failures = await SucceedsAsync(container, probe) ? 0 : failures + 1;
                if (failures == 0 ? from != true : from != false && failures >= (int)probe["failureThreshold"]!)
                    return failures == 0;
            }
        }
    }

    private async Task<bool> SucceedsAsync(JsonNode container, JsonNode probe)
    {
        var get = probe["httpGet"]!;
        var port = container["ports"]!.AsArray().Single(port => $"{port!["name"]}" == $"{get["port"]}")!["containerPort"];
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds((int)probe["timeoutSeconds"]!));
        try
        {
            using var request = new HttpRequestMessage(HttpMethod.Get, $"{get["scheme"]}://{Address}:{port}{get["path"]}");
            request.Headers.ConnectionClose = true;
            using var response = await s_probes.SendAsync(request, timeout.Token);
            return response.IsSuccessStatusCode;
        }
        catch (Exception e) when (e is HttpRequestException or OperationCanceledException)
        {
            return false;
        }
    }

    private async Task ReportAsync(bool isReady, string phase = "Running")
    {
        IsReady = isReady;
        await place.SendAsync(HttpMethod.Patch, $"pods/{Name}/status", JsonNode.Parse($$$"""
            {"status": {"phase": "{{{phase}}}", "podIP": "{{{Address}}}",
              "conditions": [{"type": "Ready", "status": "{{{isReady}}}", "lastTransitionTime": "{{{DateTime.UtcNow:s}}}Z"}]}}
            """));
        await place.PublishNamesAsync();
    }
}
