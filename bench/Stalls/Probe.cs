using System.Diagnostics;
using System.Net;

namespace Coordination.Stalls.Benchmark;

/// <summary>Repeats a request on its own thread, and records the maximum latency.</summary>
/// <remarks>It does not allocate, since a garbage collection in this process would distort the latency.</remarks>
internal sealed class Probe : IDisposable
{
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(10);

    private readonly BlockingConnection _connection;
    private readonly byte[] _request;
    private readonly Thread _thread;
    private long _longest;
    private long _answered;
    private volatile bool _isStopped;
    private volatile Exception? _failure;

    public Probe(IPEndPoint server, byte[] request)
    {
        _connection = new BlockingConnection(server);
        _request = request;
        _thread = new Thread(Run) { IsBackground = true };
        _thread.Start();
    }

    /// <summary>Returns and resets the maximum latency, including that of the current request.</summary>
    public TimeSpan TakeMaximum()
    {
        long before = Volatile.Read(ref _answered);
        SpinWait.SpinUntil(() => Volatile.Read(ref _answered) > before || _failure is not null, s_timeout);
        if (_failure is { } failure)
            throw new IOException("a probe has ended", failure);
        return TimeSpan.FromSeconds(Interlocked.Exchange(ref _longest, 0) / (double)Stopwatch.Frequency);
    }

    public void Dispose()
    {
        _isStopped = true;
        _thread.Join();
        _connection.Dispose();
    }

    private void Run()
    {
        try
        {
            while (!_isStopped)
            {
                long asked = Stopwatch.GetTimestamp();
                _connection.Call(_request);
                long waited = Stopwatch.GetTimestamp() - asked;
                if (waited > Interlocked.Read(ref _longest))
                    Interlocked.Exchange(ref _longest, waited);
                Interlocked.Increment(ref _answered);
            }
        }
        catch (Exception failure)
        {
            _failure = failure;
        }
    }
}
