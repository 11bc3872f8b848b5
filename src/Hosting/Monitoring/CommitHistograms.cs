using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using Coordination.Server.Writing;

namespace Coordination.Hosting.Monitoring;

/// <summary>The instruments of <see cref="CommitMetrics"/> as histograms, from the creation of this object on.</summary>
internal sealed class CommitHistograms : IMetricSource, IDisposable
{
    private readonly MeterListener _listener = new();
    private readonly ConcurrentDictionary<string, Summary> _summaries = new();

    public CommitHistograms(IMeterFactory meters)
    {
        _listener.InstrumentPublished = (instrument, listener) =>
        {
            // The process can have other silos, and an application with meters of its own.
            if (instrument.Meter.Scope == meters && instrument.Meter.Name == CommitMetrics.MeterName)
                listener.EnableMeasurementEvents(instrument, _summaries.GetOrAdd(instrument.Name, _ => new Summary(instrument)));
        };
        _listener.SetMeasurementEventCallback<double>((_, value, _, summary) => ((Summary)summary!).Add(value));
        _listener.SetMeasurementEventCallback<int>((_, value, _, summary) => ((Summary)summary!).Add(value));
        _listener.Start();
    }

    public IEnumerable<Metric> ReadMetrics() => _summaries.Values.Select(static summary => summary.Read());

    public void Dispose() => _listener.Dispose();

    /// <summary>A histogram of an instrument's measurements.</summary>
    private sealed class Summary(Instrument instrument)
    {
        private const int Buckets = 22;

        // Powers of two: 16 µs to 33 s, 64 bytes to 128 MB, 1 to 2 million of anything else.
        private readonly int _firstExponent = instrument.Unit switch { "ms" => -6, "bytes" => 6, _ => 0 };
        private readonly Lock _lock = new();
        private readonly long[] _buckets = new long[Buckets];
        private long _count;
        private double _sum;

        public void Add(double value)
        {
            int bucket = value <= 0 ? 0 : (int)Math.Ceiling(Math.Log2(value)) - _firstExponent;
            lock (_lock)
            {
                _count++;
                _sum += value;
                if (bucket < Buckets)
                    _buckets[Math.Max(0, bucket)]++;
            }
        }

        public Metric Read()
        {
            string name = instrument.Name;
            var samples = new List<(string, object)>();
            lock (_lock)
            {
                long below = 0;
                for (int i = 0; i < Buckets; i++)
                {
                    below += _buckets[i];
                    double bound = Math.ScaleB(1, i + _firstExponent);
                    samples.Add((FormattableString.Invariant($"{name}_bucket{{le=\"{bound}\"}}"), below));
                }
                samples.AddRange(($"{name}_bucket{{le=\"+Inf\"}}", _count), ($"{name}_sum", _sum), ($"{name}_count", _count));
            }
            return new Metric(name, "histogram", samples, $"{instrument.Description} ({instrument.Unit})");
        }
    }
}
