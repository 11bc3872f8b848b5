using System.Globalization;
using System.Text;

namespace Coordination.Hosting.Monitoring;

/// <summary>Contributes to <c>/metrics</c>, which finds all sources that are registered as services.</summary>
internal interface IMetricSource
{
    IEnumerable<Metric> ReadMetrics();
}

/// <summary>A metric in Prometheus' data model.</summary>
/// <remarks>Each sample has its whole name, including its suffix and its labels.</remarks>
internal sealed record Metric(string Name, string Type, IReadOnlyList<(string Name, object Value)> Samples, string? Help = null)
{
    public const string ContentType = "text/plain; version=0.0.4; charset=utf-8";

    public static Metric Of(string name, string type, object value) => new(name, type, [(name, value)]);

    public static Metric Gauge(string name, object value) => Of(name, "gauge", value);

    public static Metric Gauge(string name, bool isSo) => Gauge(name, isSo ? 1 : 0);

    public static Metric Counter(string name, object value) => Of(name, "counter", value);

    /// <summary>Creates a metric whose samples have labels such as <c>task="checkpoint"</c>.</summary>
    public static Metric Labelled(string name, string type, IEnumerable<(string Labels, object Value)> samples) =>
        new(name, type, [.. samples.Select(sample => ($"{name}{{{sample.Labels}}}", sample.Value))]);

    /// <summary>Returns Prometheus' text format.</summary>
    public static string Render(IEnumerable<Metric> metrics)
    {
        var text = new StringBuilder();
        foreach (var (name, type, samples, help) in metrics)
        {
            text.Append(help is null ? "" : $"# HELP {name} {help}\n").Append($"# TYPE {name} {type}\n");
            foreach (var (sample, value) in samples)
                text.Append(CultureInfo.InvariantCulture, $"{sample} {value}\n");
        }
        return text.ToString();
    }
}
