using System.Diagnostics;
using System.Globalization;

namespace Coordination.Tool.Output;

/// <summary>Shows in a terminal how far a long operation is. It appears after a second.</summary>
internal sealed class Progress(string unit) : IDisposable
{
    private static readonly TimeSpan s_delay = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_interval = TimeSpan.FromMilliseconds(200);

    private readonly bool _isEnabled = !ToolHost.Current.IsErrorRedirected;
    private readonly long _started = Stopwatch.GetTimestamp();
    private TimeSpan _next = s_delay;
    private int _length;

    public long Count { get; private set; }

    public void Add(long count = 1, string remark = "")
    {
        Count += count;
        if (!_isEnabled || Stopwatch.GetElapsedTime(_started) is var elapsed && elapsed < _next)
            return;
        _next = elapsed + s_interval;
        string text = string.Create(CultureInfo.InvariantCulture, $"{Count:N0} {unit}{remark}");
        _length = Math.Max(_length, text.Length);
        ToolHost.Current.Error.Write('\r' + text.PadRight(_length));
    }

    /// <summary>Removes the display.</summary>
    public void Dispose()
    {
        if (_length > 0)
            ToolHost.Current.Error.Write('\r' + new string(' ', _length) + '\r');
    }
}
