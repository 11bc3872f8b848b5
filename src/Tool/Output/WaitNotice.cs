namespace Coordination.Tool.Output;

/// <summary>Shows in a terminal what a command waits for, if that takes longer than a second.</summary>
internal sealed class WaitNotice(string message) : IDisposable
{
    private static readonly TimeSpan s_delay = TimeSpan.FromSeconds(1);

    private readonly Timer? _timer = ToolHost.Current.IsErrorRedirected
        ? null : new Timer(_ => Messages.Hint(message), null, s_delay, Timeout.InfiniteTimeSpan);

    public void Dispose() => _timer?.Dispose();
}
