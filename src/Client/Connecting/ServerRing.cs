namespace Coordination.Client.Connecting;

/// <summary>Selects the next server and the delay before it.</summary>
/// <remarks>Each round resolves the names again, and tries each server once, in an order that is random for each client. After each
/// round there is a delay, which doubles up to a maximum and has random jitter, so that clients that lost a server together do not
/// reconnect together. Addresses of earlier rounds are not used, because they may belong to another cluster by now.</remarks>
internal sealed class ServerRing(ClientContext context)
{
    /// <summary>How long a round waits for all names before it begins with those that are resolved.</summary>
    internal static readonly TimeSpan MaxLookupWait = TimeSpan.FromMilliseconds(250);

    private readonly CoordinationClientOptions _options = context.Options;
    private readonly ServerAddress[] _entries = [.. context.Target.Servers.Distinct()];

    // The lookups that a round has not taken yet. They continue across rounds.
    private readonly Dictionary<ServerAddress, (Task<NameLookup> Task, long StartedAt)> _pending = [];

    // The lookups of this round, by entry.
    private readonly Dictionary<ServerAddress, NameLookup> _resolved = [];

    // The server that was tried longest ago is first.
    private readonly List<ServerAddress> _order = [];
    private readonly HashSet<ServerAddress> _tried = [];
    private int _failedRounds;

    /// <summary>The number of servers, and at least that of the entries.</summary>
    internal int Count => Math.Max(_order.Count, context.Target.Servers.Count);

    /// <summary>The entries that this round could not resolve.</summary>
    internal IEnumerable<(ServerAddress Entry, Exception Failure)> Unresolved =>
        _resolved.Where(static each => each.Value.Failure is not null).Select(static each => (each.Key, each.Value.Failure!));

    /// <summary>Completes when a name that this round has missed is resolved; null if there is none.</summary>
    internal Task? LateLookup => _pending.Count == 0 ? null : Task.WhenAny(_pending.Values.Select(static each => each.Task));

    /// <summary>Begins a round.</summary>
    /// <returns>A task that completes when the lookups that this call has started are done.</returns>
    internal Task BeginRound()
    {
        _tried.Clear();
        _resolved.Clear();
        var started = new List<Task>();
        foreach (var entry in _entries.Where(entry => !_pending.ContainsKey(entry)))
        {
            var lookup = NameLookup.RunAsync(entry, _options);
            _pending.Add(entry, (lookup, context.Time.GetTimestamp()));
            started.Add(lookup);
        }
        return Task.WhenAll(started);
    }

    /// <summary>The server to try; null at the end of the round.</summary>
    internal ServerAddress? Next()
    {
        TakeLookups();
        return _order.Find(server => _resolved.ContainsKey(server.Entry) && !_tried.Contains(server));
    }

    /// <summary>Moves on from a server that has failed or is slow.</summary>
    internal void Skip(ServerAddress server)
    {
        _tried.Add(server);
        // The destination of a move can be new here. It must not come first for that reason.
        _order.Remove(server);
        _order.Add(server);
    }

    /// <summary>Called when a server is connected. The next attempt goes to another one, because this one has failed by
    /// then.</summary>
    internal void Succeeded(ServerAddress server)
    {
        Skip(server);
        _failedRounds = 0;
        // Their results would be outdated when the connection is lost.
        _pending.Clear();
    }

    /// <summary>Ends a round without a connection.</summary>
    /// <returns>The delay before the next one.</returns>
    internal TimeSpan EndRound()
    {
        _failedRounds++;
        return DelayAfter(_failedRounds);
    }

    /// <summary>The delay after a number of failed rounds.</summary>
    internal TimeSpan DelayAfter(int rounds)
    {
        int round = Math.Min(rounds, 30);
        double maxDelay = Math.Min(
            _options.LongestRetryDelay.TotalMilliseconds, _options.ShortestRetryDelay.TotalMilliseconds * Math.Pow(2, round - 1));
        return TimeSpan.FromMilliseconds(maxDelay * (0.5 + Random.Shared.NextDouble() / 2));
    }

    /// <summary>Whether this round has found that a server's name no longer leads to it. An unresolved entry is outdated once
    /// it has servers.</summary>
    internal bool IsOutdated(ServerAddress server) => _resolved.TryGetValue(server.Entry, out var lookup)
        && !(lookup.Failure is null ? _order.Contains(server) : server == server.Entry);

    private void TakeLookups()
    {
        foreach (var (entry, (lookup, startedAt)) in _pending)
        {
            if (lookup.IsCompleted)
                _resolved[entry] = lookup.Result;
            else if (context.Time.GetElapsedTime(startedAt) >= _options.ConnectTimeout)
                _resolved[entry] = new([], new TimeoutException($"the name was not resolved within {_options.ConnectTimeout}"));
        }
        foreach (var entry in _resolved.Keys)
            _pending.Remove(entry);
        ServerAddress[] servers =
            [.. NameLookup.Distinct(_entries.SelectMany(entry => _resolved.GetValueOrDefault(entry)?.Servers ?? []), _options)];
        _order.RemoveAll(server => _resolved.ContainsKey(server.Entry) && !servers.Contains(server));
        // A server's text changes when its name gains or loses other servers.
        for (int i = 0; i < _order.Count; i++)
            _order[i] = Array.Find(servers, _order[i].Equals) ?? _order[i];
        // New servers come first: they have the fewest clients.
        _order.InsertRange(0, [.. servers.Except(_order).Shuffle()]);
    }
}
