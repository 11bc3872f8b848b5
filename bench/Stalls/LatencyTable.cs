using System.Diagnostics;
using System.Globalization;
using System.Net;

namespace Coordination.Stalls.Benchmark;

/// <summary>Prints how long a reader and a writer wait during each operation: the median and the maximum of the rounds.</summary>
internal sealed class LatencyTable : IDisposable
{
    private readonly int _rounds;
    private readonly Probe _gets;
    private readonly Probe _sets;

    public LatencyTable(IPEndPoint server, int rounds)
    {
        _rounds = rounds;
        using (var client = new BlockingConnection(server))
            client.Call(Frames.Request(Operation.Create("/probe", new byte[100])));
        _gets = new Probe(server, Frames.Request(Operation.GetData("/probe")));
        _sets = new Probe(server, Frames.Request(Operation.SetData("/probe", new byte[100])));
        Console.WriteLine("| operation | duration | longest get | longest set |\n|---|---|---|---|");
    }

    public void Measure(string what, Action act, Action? before = null, Action? after = null)
    {
        List<TimeSpan> durations = [], gets = [], sets = [];
        for (int round = 0; round < _rounds; round++)
        {
            before?.Invoke();
            GC.Collect();
            Thread.Sleep(20);
            _gets.TakeMaximum();
            _sets.TakeMaximum();
            var took = Stopwatch.StartNew();
            act();
            durations.Add(took.Elapsed);
            Thread.Sleep(5);
            gets.Add(_gets.TakeMaximum());
            sets.Add(_sets.TakeMaximum());
            after?.Invoke();
        }
        Console.WriteLine($"| {what} | {Show(durations)} | {Show(gets)} | {Show(sets)} |");
    }

    public void Dispose()
    {
        _gets.Dispose();
        _sets.Dispose();
    }

    private static string Show(List<TimeSpan> times)
    {
        times.Sort();
        return string.Create(
            CultureInfo.InvariantCulture, $"{times[times.Count / 2].TotalMilliseconds:0.0}, {times[^1].TotalMilliseconds:0.0}");
    }
}
