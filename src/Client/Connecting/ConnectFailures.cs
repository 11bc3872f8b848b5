namespace Coordination.Client.Connecting;

/// <summary>The last failure of each server since the client was last connected.</summary>
internal sealed class ConnectFailures(IReadOnlyList<ServerAddress> entries)
{
    // Limits the memory for messages that differ each time.
    private const int MaxReported = 100;

    private readonly Lock _gate = new();
    private readonly Dictionary<ServerAddress, string> _causes = [];
    private readonly HashSet<(ServerAddress Server, string Cause)> _reported = [];
    private bool _hasNew;

    /// <summary>The failed servers with their messages; null if there are none.</summary>
    internal string? Description
    {
        get
        {
            lock (_gate)
            {
                var failed = entries.Distinct().SelectMany(entry => _causes.Keys.Where(server => server.Entry == entry));
                return _causes.Count == 0 ? null : string.Join("; ", failed.Select(server => $"{server}: {_causes[server]}"));
            }
        }
    }

    internal void Add(ServerAddress server, string cause, bool isExpected = false)
    {
        lock (_gate)
        {
            // Replaces the key, too, whose text can have changed.
            _causes.Remove(server);
            _causes.Add(server, cause);
            if (!isExpected)
                _hasNew |= _reported.Count < MaxReported && _reported.Add((server, cause));
        }
    }

    internal void Remove(Func<ServerAddress, bool> isOutdated)
    {
        lock (_gate)
        {
            foreach (var server in _causes.Keys.Where(isOutdated).ToList())
                _causes.Remove(server);
        }
    }

    /// <summary>Whether there was a new message since the last call.</summary>
    internal bool TryTakeNew()
    {
        lock (_gate)
        {
            bool hadNew = _hasNew;
            _hasNew = false;
            return hadNew;
        }
    }

    /// <summary>Called when a server is connected.</summary>
    internal void Clear()
    {
        lock (_gate)
        {
            _causes.Clear();
            _reported.Clear();
            _hasNew = false;
        }
    }
}
