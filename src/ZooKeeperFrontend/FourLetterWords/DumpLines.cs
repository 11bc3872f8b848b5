using System.Globalization;

namespace Coordination.ZooKeeperFrontend.FourLetterWords;

/// <summary>The response to <c>dump</c>: when sessions and their connections time out, and the ephemeral znodes.</summary>
internal sealed class DumpLines(ConnectionTable connections, ServerListings listings)
{
    public IEnumerable<string> All()
    {
        yield return "SessionTracker dump:\n";
        foreach (string line in listings.ListsExpiries ? Expiries() : Timeouts())
            yield return line;
        yield return "ephemeral nodes dump:\n";
        var owners = listings.SessionsWithEphemerals();
        yield return $"Sessions with Ephemerals ({owners.Count}):\n";
        foreach (long session in owners)
        {
            yield return $"0x{session:x}:\n";
            foreach (string path in listings.EphemeralsOf(session))
                yield return $"\t{path}\n";
        }
        foreach (string line in Connections(listings.OwnExpiries()))
            yield return line;
    }

    private IEnumerable<string> Expiries()
    {
        var expiries = listings.Expiries();
        yield return $"Session Sets ({expiries.Count})/({expiries.Sum(static set => set.Value.Count)}):\n";
        foreach (var (time, sessions) in expiries)
        {
            yield return $"{sessions.Count} expire at {DateOf(time)}:\n";
            foreach (long session in sessions)
                yield return $"\t0x{session:x}\n";
        }
    }

    private IEnumerable<string> Timeouts()
    {
        var sessions = listings.Sessions();
        yield return $"Global Sessions({sessions.Count}):\n";
        foreach (var session in sessions)
            yield return $"0x{session.Id:x}\t{session.Timeout}ms\n";
    }

    // A connection without a session is not listed.
    private IEnumerable<string> Connections(IReadOnlyList<KeyValuePair<long, List<long>>> expiries)
    {
        var attached = connections.Connections.ToLookup(static connection => connection.Value.Connection?.Session.Id ?? 0);
        var sets = expiries.Select(set => KeyValuePair.Create(set.Key, set.Value.SelectMany(session => attached[session]).ToList()))
            .Where(static set => set.Value.Count > 0).ToList();
        yield return "Connections dump:\n";
        yield return $"Connections Sets ({sets.Count})/({sets.Sum(static set => set.Value.Count)}):\n";
        foreach (var (time, expiring) in sets)
        {
            yield return $"{expiring.Count} expire at {DateOf(time)}:\n";
            foreach (var (remote, traffic) in expiring)
                yield return $"\tip: /{remote} sessionId: 0x{traffic.Connection!.Session.Id:x}\n";
        }
    }

    // In Java's format.
    private string DateOf(long time) =>
        listings.DateOf(time).ToString("ddd MMM dd HH:mm:ss 'UTC' yyyy", CultureInfo.InvariantCulture);
}
