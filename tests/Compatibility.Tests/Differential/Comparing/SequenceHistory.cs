using Coordination.Compatibility.Tests.Differential.Steps;

namespace Coordination.Compatibility.Tests.Differential.Comparing;

/// <summary>The properties of earlier steps on which the wanted differences depend.</summary>
internal sealed class SequenceHistory
{
    private readonly List<string> _readDenied = [];
    private readonly HashSet<(int Session, string Path, WatchKind Kind)> _watched = [];
    private readonly HashSet<(int Session, string Path)> _twoWatchKinds = [];

    /// <summary>Whether a session has identities in addition to its address.</summary>
    public bool HasAuthenticated { get; private set; }

    public void Add(Step step)
    {
        foreach (var part in step.Parts())
        {
            HasAuthenticated |= part is AuthenticateRequest;
            if (part is IHasAcl { DeniesReading: true } acl)
                _readDenied.Add(acl.Path);
            if (part is ISetsWatches watching)
                AddWatches(step.Session, watching);
        }
    }

    /// <summary>Whether a znode may have had an ACL that denies reading to some clients.</summary>
    public bool MayDenyReading(string path) =>
        _readDenied.Any(denied => path == denied || IsSequential(path, denied));

    /// <summary>Whether a session may have had two kinds of watches on a znode or on an ancestor of it.</summary>
    public bool MayHaveTwoWatchKinds(int session, string path) => _twoWatchKinds.Any(watched =>
        watched.Session == session
        && (path == watched.Path || path.StartsWith($"{watched.Path}/", StringComparison.Ordinal)));

    /// <summary>Whether a session may have had a persistent watch on a znode.</summary>
    public bool MayHavePersistentWatch(int session, string path) =>
        _watched.Contains((session, path, WatchKind.Persistent))
        || _watched.Contains((session, path, WatchKind.PersistentRecursive));

    private void AddWatches(int session, ISetsWatches watching)
    {
        foreach (var (path, kind) in watching.Watches())
        {
            _watched.Add((session, path, kind));
            if (_watched.Count(watched => (watched.Session, watched.Path) == (session, path)) > 1)
                _twoWatchKinds.Add((session, path));
        }
    }

    private static bool IsSequential(string path, string prefix) =>
        path.Length == prefix.Length + 10 && path.StartsWith(prefix, StringComparison.Ordinal)
        && path.AsSpan(prefix.Length).IndexOfAnyExceptInRange('0', '9') < 0;
}
