namespace Coordination.Hosting.Diagnosing;

/// <summary>Finds the links whose round trip is slow. Thread-safe.</summary>
/// <remarks>A busy machine delays some messages, and a slow link delays all. So only the shortest round trip of each interval
/// counts.</remarks>
internal sealed class SlowLinks(DiagnosisLimits limits)
{
    private const int MinSlowIntervals = 3;
    // With a long lease, a silo reads from the database only once a minute.
    private const int MaxSilentIntervals = 15;

    private volatile Dictionary<string, Link> _links = [];

    /// <summary>The longest of the last round trips; null if none is known.</summary>
    public TimeSpan? Longest => _links.Values.Max(static link => (TimeSpan?)link.RoundTrip);

    public IEnumerable<(string Peer, TimeSpan RoundTrip)> Slow => _links
        .Where(static pair => pair.Value.SlowIntervals >= MinSlowIntervals).OrderBy(static pair => pair.Key, StringComparer.Ordinal)
        .Select(static pair => (pair.Key, pair.Value.RoundTrip));

    /// <summary>Adds the shortest round trips of one interval, by the name of the peer. One thread calls it.</summary>
    public void Add(Dictionary<string, TimeSpan> roundTrips)
    {
        var links = _links.Where(static pair => pair.Value.SilentIntervals < MaxSilentIntervals).ToDictionary(
            static pair => pair.Key, static pair => pair.Value with { SilentIntervals = pair.Value.SilentIntervals + 1 });
        foreach (var (peer, roundTrip) in roundTrips)
        {
            bool isSlow = limits.SlowLink > TimeSpan.Zero && roundTrip >= limits.SlowLink;
            links[peer] = new Link(roundTrip, isSlow ? links.GetValueOrDefault(peer).SlowIntervals + 1 : 0, SilentIntervals: 0);
        }
        _links = links;
    }

    private readonly record struct Link(TimeSpan RoundTrip, int SlowIntervals, int SilentIntervals);
}
