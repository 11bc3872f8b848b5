namespace Coordination.Deployment.Tests.Kubernetes;

/// <summary>What the kubelets have reported about the pods of silos, in the order of the API server.</summary>
/// <param name="watch">The running <see cref="Command"/>.</param>
public sealed class PodHistory(ChildProcess watch)
{
    public const string Command = """
        pod='{.type},{.object.metadata.name},{.object.metadata.uid},{.object.spec.containers[0].image}'
        silo='.object.status.containerStatuses[*]'
        exec kubectl get pods -l apps.kubernetes.io/pod-index --watch --output-watch-events \
          -o jsonpath="$pod,{$silo.ready},{$silo.state.terminated.exitCode},{$silo.restartCount}"$'\n'
        """;

    private readonly HashSet<string> _broken = [];

    /// <summary>The name of each pod that was created, the oldest first.</summary>
    public IEnumerable<string> Created => Read().DistinctBy(static change => change.Id).Select(static change => change.Pod);

    public IEnumerable<string> ExitCodes => Read().Select(static change => change.ExitCode).Where(static code => code != "");

    /// <summary>Announces that a test breaks the current pods with these names, so that their crashes are no failure.</summary>
    public void ExpectCrashOf(params string[] pods) =>
        _broken.UnionWith(pods.Select(pod => Read().Last(change => change.Pod == pod).Id));

    public string? FindFailure() => watch.Exit.IsCompleted
        ? $"the watch has ended: {watch.Output}"
        : Read().FirstOrDefault(change => change.HasCrashed && !_broken.Contains(change.Id))?.ToString();

    /// <summary>Returns the fewest silos that were up at once during a procedure. A silo is up from its first readiness
    /// to its exit, because a probe can time out on a busy machine.</summary>
    public async Task<int> CountFewestUpAsync(Func<Task> procedure)
    {
        int earlier = Read().Count;
        await procedure();
        HashSet<string> up = [];
        List<int> counts = [];
        foreach (var change in Read())
        {
            if (change.HasEnded)
                up.Remove(change.Id);
            else if (change.IsReady)
                up.Add(change.Id);
            counts.Add(up.Count);
        }
        return counts.Skip(earlier).Min();
    }

    private List<Change> Read() =>
    [
        .. watch.Output.Split('\n').Select(static line => line.Split(','))
            .Where(static fields => fields.Length == 7 && fields[3].Contains("/coordination:"))
            .Select(static fields => new Change(fields[0], fields[1], fields[2], fields[4] == "true", fields[5], fields[6])),
    ];

    private sealed record Change(string Kind, string Pod, string Id, bool IsReady, string ExitCode, string Restarts)
    {
        public bool HasEnded => Kind == "DELETED" || ExitCode != "";

        public bool HasCrashed => ExitCode is not ("" or "0") || Restarts is not ("" or "0");
    }
}
