using System.Runtime.CompilerServices;
using Coordination.Grains;
using Coordination.Hosting.Diagnosing;
using Coordination.Hosting.Monitoring;
using Coordination.Server;
using Coordination.Server.Sessions;
using Coordination.Server.Terms;
using Orleans;

namespace Coordination.Hosting.Modes;

/// <summary>Lets silos on PostgreSQL forward their writes to the log grain.</summary>
internal static class LogGrainWriting
{
    /// <summary>Adds the services. The <paramref name="secret"/> is stored in the database.</summary>
    public static IServiceCollection AddLogGrainWriting(this IServiceCollection services, ReadOnlyMemory<byte> secret) => services
        .AddSingleton(provider => new MessageSealer(secret, provider.GetRequiredService<Replica>().Identity))
        .AddSingleton(static provider => CallThrough(provider.GetRequiredService<GrainReadiness>()))
        .AddSingleton<TermRules>().AddSingleton<GrainEndpoint>().AddSingleton<GrainCaller>().AddSingleton<TermDriver>()
        .AddSingleton<IMetricSource, TermMetrics>().AddChecks<LogGrainChecks>();

    // The caller is the thread that applies rows, or a task. Neither waits while Orleans does not run.
    // Creating a reference costs a tenth of a call, so each start of Orleans has one.
    private static LogGrainCall CallThrough(GrainReadiness orleans)
    {
        var references = new ConditionalWeakTable<IGrainFactory, ILogWriterGrain>();
        return message => orleans.Grains is { } grains
            ? references.GetValue(grains, static factory => factory.GetGrain<ILogWriterGrain>(0)).AnswerAsync(message)
            : Task.FromException<byte[]?>(new InvalidOperationException("Orleans does not run on this silo"));
    }

    private sealed class TermMetrics(TermDriver terms) : IMetricSource
    {
        public IEnumerable<Metric> ReadMetrics() =>
        [
            Metric.Gauge("log_grain_forwarding", terms.IsForwarding), Metric.Gauge("log_grain_writer", terms.IsWriter),
        ];
    }
}
