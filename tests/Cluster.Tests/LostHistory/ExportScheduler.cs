using System.Collections.Concurrent;
using Coordination.Client;
using Coordination.Client.Hosting;
using Coordination.Client.Recipes;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Coordination.Cluster.Tests.LostHistory;

/// <summary>An application that runs the jobs below <c>/conf/exports</c>.</summary>
internal sealed class ExportScheduler(IHost host) : IAsyncDisposable
{
    public ICoordinationClient Client => host.Services.GetRequiredService<ICoordinationClient>();

    /// <summary>The entries of its live configuration, such as "orders=old".</summary>
    public string Entries => string.Join(
        ' ', host.Services.GetRequiredService<IConfiguration>().GetSection("exports").GetChildren()
            .Select(static entry => $"{entry.Key}={entry["table"]}"));

    public static async Task<ExportScheduler> StartAsync(
        ITestCluster cluster, bool usesOrleans, ConcurrentQueue<ExportTick> ticks, TimeSpan? sessionTimeout = null)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        var servers = usesOrleans ? cluster.Gateways : cluster.EndPoints;
        builder.Configuration["ConnectionStrings:Coordination"] = string.Join(',', servers);
        if (usesOrleans)
            builder.AddCoordinationOrleansClient("Coordination", Configure);
        else
            builder.AddCoordinationClient("Coordination", Configure);
        builder.Configuration.AddCoordination("/conf");
        builder.Services.AddSingleton(ticks).AddRecurringJobs<Export>(builder.Configuration.GetSection("exports"));
        var host = builder.Build();
        try
        {
            await Wait.ForAsync(host.StartAsync());
            return new ExportScheduler(host);
        }
        catch
        {
            host.Dispose();
            throw;
        }

        CoordinationClientOptions Configure(CoordinationClientOptions options) =>
            options with { SessionTimeout = sessionTimeout ?? options.SessionTimeout };
    }

    public async ValueTask DisposeAsync()
    {
        await host.StopAsync();
        await ((IAsyncDisposable)host).DisposeAsync();
    }

    private sealed class Export(ConfiguredJob job, ConcurrentQueue<ExportTick> ticks) : IRecurringJob
    {
        public Task RunAsync(JobTick tick, CancellationToken cancellationToken)
        {
            ticks.Enqueue(new ExportTick($"{job.Name}={job.Settings["table"]}", tick.FencingToken));
            return Task.CompletedTask;
        }
    }
}

internal sealed record ExportTick(string Entry, long FencingToken);
