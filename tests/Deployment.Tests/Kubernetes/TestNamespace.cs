namespace Coordination.Deployment.Tests.Kubernetes;

/// <summary>A namespace of the cluster, and a shell for it whose folder has the repository's <c>deploy</c>.</summary>
public sealed class TestNamespace : IAsyncDisposable
{
    private const string Diagnosis = """
        set +e
        kubectl get nodes,pods,pvc -o wide
        kubectl get events | tail -n 40
        for pod in $(kubectl get pods -o name); do
          echo "== $pod"
          kubectl logs --request-timeout=10s --tail=40 "$pod"
          kubectl logs --request-timeout=10s --tail=20 --previous "$pod" 2>/dev/null
        done
        """;

    private static readonly TimeSpan s_timeout = TimeSpan.FromMinutes(8);

    private readonly TestCluster _cluster;
    private readonly ChildProcess _watch;

    private TestNamespace(TestCluster cluster, string name)
    {
        (_cluster, Name) = (cluster, name);
        _watch = Start(PodHistory.Command);
        History = new PodHistory(_watch);
    }

    public string Name { get; }

    public PodHistory History { get; }

    /// <param name="cluster">The cluster.</param>
    /// <param name="level">The Pod Security Standard that the namespace enforces.</param>
    public static async Task<TestNamespace> CreateAsync(TestCluster cluster, string level = "restricted")
    {
        string name = $"test-{Guid.NewGuid():N}"[..13];
        var created = await ChildProcess.RunAsync(cluster.StartInfo($"""
            mkdir "$STATE/{name}" && cd "$STATE/{name}"
            ln -s ../checkout/deploy
            cp "$KUBECONFIG" kubeconfig
            kubectl --kubeconfig kubeconfig config set-context --current --namespace {name}
            kubectl create namespace {name}
            kubectl label namespace {name} pod-security.kubernetes.io/enforce={level}
            volumes.sh 8
            kubectl wait --for=create --timeout=80s --namespace {name} serviceaccount/default
            """));
        Assert.True(created.ExitCode == 0, created.Output);
        return new TestNamespace(cluster, name);
    }

    public ChildProcess Start(string commands) =>
        new(_cluster.StartInfo($"cd \"$STATE/{Name}\"\nexport KUBECONFIG=$PWD/kubeconfig\n{commands}"));

    /// <summary>Runs lines of a shell until one fails, and checks the exit code.</summary>
    public async Task<string> RunAsync(string commands, int exitCode = 0)
    {
        await using var program = Start(commands);
        await WaitUntilAsync(() => program.Exit.IsCompleted, () => $"{commands}\n{program.Output}");
        if (await program.Exit != exitCode)
            await FailAsync($"exit code {await program.Exit}: {commands}\n{program.Output}");
        return program.Output;
    }

    /// <summary>Repeats a command until it succeeds.</summary>
    public Task<string> RepeatAsync(string command) =>
        RunAsync($"until output=$( ({command}) 2>&1); do sleep 1; done; echo \"$output\"");

    public Task<string> ExecuteAsync(string pod, string commands) =>
        RunAsync($"kubectl exec -i {pod} -- sh -e <<'END'\n{commands}\nEND");

    public Task WaitForOutputAsync(string pod, string text) => RepeatAsync($"kubectl logs {pod} | grep -F -e '{text}'");

    public async Task<string> NodeOfAsync(string pod) =>
        (await RunAsync($"kubectl get pod {pod} -o jsonpath={{.spec.nodeName}}")).Trim();

    /// <summary>Also fails if a silo has crashed, or has failed its liveness probe.</summary>
    public async Task WaitUntilAsync(Func<bool> condition, Func<string> subject)
    {
        using var timeout = new CancellationTokenSource(s_timeout);
        while (!condition() && History.FindFailure() is null && !timeout.IsCancellationRequested)
            await Task.Delay(200, CancellationToken.None);
        if (History.FindFailure() is { } failure)
            await FailAsync($"{failure}, during: {subject()}");
        if (!condition())
            await FailAsync($"timeout: {subject()}");
    }

    public async Task FailAsync(string message)
    {
        await using var diagnosis = Start(Diagnosis);
        await Task.WhenAny(diagnosis.Exit, Task.Delay(Wait.Timeout));
        Assert.Fail($"{message}\n{diagnosis.Output}");
    }

    /// <summary>Leaves the next test three idle nodes. Silos would otherwise wait for each other before they stop.</summary>
    public async ValueTask DisposeAsync()
    {
        await _watch.DisposeAsync();
        await using var removal = Start($"""
            kubectl delete statefulsets,deployments,replicasets,jobs --all --cascade=orphan
            kubectl delete pods --all --now --wait=false
            power.sh on
            kubectl delete namespace {Name} --wait=false
            while [[ $(kubectl get pods -o name) ]]; do sleep 1; done
            """);
        Assert.True(await removal.Exit.WaitAsync(s_timeout) == 0, removal.Output);
    }
}
