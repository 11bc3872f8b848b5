namespace Coordination.Hosting.Monitoring;

/// <summary>Chooses the problems that one check logs: a few of those that earlier checks have not logged.</summary>
/// <param name="earlier">The <see cref="Logged"/> of the previous check.</param>
internal sealed class ProblemLog(HashSet<(string Path, string Problem)> earlier)
{
    public const int MaxLinesPerCheck = 20;
    public const int MaxLogged = 1000;

    private const int MaxPathLength = 1024;

    private readonly List<(string Path, string Problem)> _new = [];

    /// <summary>The problems that were logged and still exist.</summary>
    public HashSet<(string Path, string Problem)> Logged { get; } = [];

    public void Add(string path, string problem)
    {
        if (path.Length > MaxPathLength)
            path = $"{path[..(MaxPathLength / 2)]}...{path[^(MaxPathLength / 2)..]}";
        if (earlier.Contains((path, problem)))
            Logged.Add((path, problem));
        else if (_new.Count < MaxLinesPerCheck)
            _new.Add((path, problem));
    }

    /// <summary>Returns the problems to log now, and counts them as logged. Called once, at the end of the check.</summary>
    public List<(string Path, string Problem)> TakeNew()
    {
        var taken = _new.Take(MaxLogged - Logged.Count).ToList();
        Logged.UnionWith(taken);
        return taken;
    }
}
