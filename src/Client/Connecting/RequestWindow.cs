namespace Coordination.Client.Connecting;

/// <summary>Limits the number of requests in flight while their responses are late, as under an operator's limit.</summary>
/// <remarks>The reason is that of the <see cref="ReadWindow"/>. Each late response halves the limit. Each timely one adds a
/// request, which doubles the limit in a round trip. So responses take at most about half of the session timeout.</remarks>
internal sealed class RequestWindow(int max)
{
    private readonly int _max = max;
    // Only the reader of the connection changes it.
    private volatile int _limit = max;

    internal int Limit => _limit;

    internal void OnAnswered(bool isLate) => _limit = isLate ? Math.Max(1, _limit / 2) : Math.Min(_limit, _max - 1) + 1;
}
