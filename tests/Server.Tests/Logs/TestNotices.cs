using Coordination.Storage;

namespace Coordination.Server.Tests.Logs;

/// <summary>Records the last notification, and never receives one.</summary>
internal sealed class TestNotices : ILogNotices
{
    public long LastAnnounced { get; private set; }

    public void Announce(long zxid) => LastAnnounced = zxid;

    public async Task<long> WaitAsync(TimeSpan timeout, CancellationToken cancellationToken)
    {
        await Task.Delay(timeout, cancellationToken);
        return 0;
    }
}
