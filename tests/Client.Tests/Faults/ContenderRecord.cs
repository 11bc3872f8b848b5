using System.Collections.Concurrent;
using System.Globalization;

namespace Coordination.Client.Tests.Faults;

/// <summary>Evaluates the messages and writes of a contender.</summary>
/// <param name="number">The number of the contender.</param>
/// <param name="stores">The stores, by the names of their locks.</param>
internal sealed class ContenderRecord(int number, IReadOnlyDictionary<string, FencedStore> stores)
{
    private readonly ConcurrentDictionary<long, bool> _endedSessions = new();
    private volatile KnownSession? _session;
    private int _expirations;

    /// <summary>The last reported session.</summary>
    public KnownSession? Session => _session;

    /// <summary>The number of sessions that have ended.</summary>
    public int Expirations => Volatile.Read(ref _expirations);

    /// <summary>Called before the test ends a session on the server, which the contender's clock cannot detect.</summary>
    public void MarkSessionEnded(long session) => _endedSessions[session] = true;

    /// <summary>Processes a write.</summary>
    /// <returns>Whether it is accepted.</returns>
    public bool Write(string resource, long token) => stores[resource].Write(number, token);

    /// <summary>Processes any other message.</summary>
    public void Process(string[] words)
    {
        switch (words[0])
        {
            case "session":
                _session = new KnownSession(Number(words[1]), Convert.FromHexString(words[2]));
                break;
            case "expired":
                Interlocked.Increment(ref _expirations);
                break;
            case "holds":
                stores[words[1]].Hold(number, Number(words[2]));
                break;
            case "lost" or "warned":
            case "sure" when _endedSessions.ContainsKey(Number(words[3])):
                break;
            default:
                stores[words[1]].Report($"{number}: {string.Join(' ', words)}");
                break;
        }
    }

    private static long Number(string word) => long.Parse(word, CultureInfo.InvariantCulture);
}
