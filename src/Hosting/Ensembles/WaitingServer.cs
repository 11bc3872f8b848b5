using System.Buffers;
using System.Text;
using Coordination.Ensemble.Repairing;
using Coordination.Hosting.Http;
using Coordination.Hosting.Monitoring;
using Coordination.Hosting.Options;
using Coordination.Hosting.Ports;
using Coordination.Hosting.Switching;
using Coordination.Server.Background;
using Coordination.ZooKeeperFrontend;
using Coordination.ZooKeeperFrontend.FourLetterWords;
using Coordination.ZooKeeperFrontend.Tls;
using Microsoft.AspNetCore.Connections;

namespace Coordination.Hosting.Ensembles;

/// <summary>Answers health checks, four-letter words and <c>/commands</c> while a server waits for its ensemble, as ZooKeeper
/// does. A supervisor would otherwise restart the server, or never start the others.</summary>
internal static partial class WaitingServer
{
    private const int MaxConnections = 100;
    private const int WordLength = 4;

    // Most waits are shorter, and need no server.
    private static readonly TimeSpan _delay = TimeSpan.FromSeconds(2);

    /// <summary>Answers until a task has ended.</summary>
    /// <exception cref="OptionException">The server cannot listen on a configured port.</exception>
    public static async Task<T> RunAsync<T>(
        Task<T> opening, WaitingReport report, FolderHealth health, SiloOptions options, HeldPorts held, ILogger logger,
        CancellationToken stop)
    {
        if (await Task.WhenAny(opening, Task.Delay(_delay, CancellationToken.None)) == opening)
            return await opening;
        bool hasTls = SecurePort.FindCertificate(options) is not null;
        bool hasSecurePort = hasTls && options.SecureClientEndPoint.Port != 0;
        if (options is { HasClientPort: false, HttpPort: 0, MetricsEndPoint: null } && !hasSecurePort)
            return await opening;
        using var endpoints = ListenEndpoints.Open(options with { SiloPort = 0, GatewayPort = 0 });
        await using var app = Build(report, health, endpoints, held, hasTls);
        await app.StartAsync(stop);
        LogWaiting(logger);
        return await opening;
    }

    private static WebApplication Build(
        WaitingReport report, FolderHealth health, ListenEndpoints endpoints, HeldPorts held, bool hasTls)
    {
        var options = endpoints.Options;
        var version = new ServerVersion();
        var builder = SiloServices.CreateBuilder();
        builder.Services.AddSingleton(version).AddSingleton<IMetricSource>(new WaitingMetrics(health));
        builder.Services.AddSingleton<BackgroundTasks>().AddSingleton<FrontendLog>().AddSingleton<ServerStatistics>();
        if (hasTls)
        {
            builder.Services.AddSingleton(options.Tls!).AddSingleton<TlsFiles>().AddSingleton<TlsConnections>();
            builder.Services.AddSingleton(new FrontendOptions { ConnectTimeout = options[KnownOptions.ConnectTimeout] });
            builder.Services.AddSingleton<UnifiedConnections>();
        }
        builder.WebHost.UseKestrelCore().UseSockets(
            sockets => sockets.CreateBoundListenSocket = endPoint => held.Take(endPoint) ?? endpoints.Take(endPoint));
        builder.WebHost.ConfigureKestrel(kestrel =>
        {
            kestrel.Limits.MaxConcurrentConnections = MaxConnections;
            kestrel.ListenForClients(
                options, hasTls, listen => listen.Run(client => AnswerAsync(client, report, version, options)));
        });
        builder.WebHost.ListenForMonitoring(endpoints);
        var app = builder.Build();
        app.MapLiveness();
        app.MapGet("/metrics", SiloPages.Metrics);
        app.MapAdminPages();
        app.MapFallback("{*path}", () => SiloPages.NotReady($"{report.Text}\n"));
        return app;
    }

    // A client that asks for a session is disconnected, and tries another server.
    private static async Task AnswerAsync(
        ConnectionContext client, WaitingReport report, ServerVersion version, SiloOptions options)
    {
        using var timeout = new CancellationTokenSource(options[KnownOptions.ConnectTimeout]);
        try
        {
            var first = (await client.Transport.Input.ReadAtLeastAsync(WordLength, timeout.Token)).Buffer;
            string word = Encoding.ASCII.GetString(first.Slice(0, Math.Min(first.Length, WordLength)).ToArray());
            if (!FourLetterWordHandler.IsWord(word))
                return;
            bool isAllowed = options[KnownOptions.FourLetterWords].Overlaps(["*", word]);
            string response = !isAllowed ? FourLetterWordHandler.Rejection(word)
                : word == "diag" ? $"{report.ToJson()}\n"
                : FourLetterWordHandler.AnswerWithoutService(word, version);
            await client.Transport.Output.WriteAsync(Encoding.UTF8.GetBytes(response), timeout.Token);
        }
        catch (Exception failure) when (failure is OperationCanceledException or IOException)
        {
            // The client is silent, or has disconnected.
        }
    }

    [LoggerMessage(
        Level = LogLevel.Information, Message = "Answering only health checks until this server has joined its ensemble")]
    private static partial void LogWaiting(ILogger logger);

    private sealed class WaitingMetrics(FolderHealth health) : IMetricSource
    {
        public IEnumerable<Metric> ReadMetrics() => [Metric.Gauge("serving_clients", false), .. RepairMonitor.ReadMetrics(health)];
    }
}
