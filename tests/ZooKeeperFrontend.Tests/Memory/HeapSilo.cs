using System.Globalization;
using System.Net;
using System.Text.Json.Nodes;
using Coordination.Server.Memory;

namespace Coordination.ZooKeeperFrontend.Tests.Memory;

/// <summary>A silo with the chart's heap and default limits, whose heap and accounts can be measured.</summary>
public sealed class HeapSilo : RunningSilo
{
    public const int SessionTimeout = 300_000;
    public const string Superuser = "super:test";

    private readonly HeapProbe _probe;
    private readonly FaultInjection? _disk;
    private readonly HttpClient _http;

    public HeapSilo()
        : this(new HeapProbe(), OperatingSystem.IsLinux() ? new FaultInjection() : null, FreePort.Take(), FreePort.Take())
    {
    }

    private HeapSilo(HeapProbe probe, FaultInjection? disk, int httpPort, int gatewayPort)
        : base(new SiloOptions
        {
            NeedsNewProcess = true,
            Environment = new Dictionary<string, string>(probe.Environment)
            {
                ["DOTNET_GCHeapHardLimit"] = $"{768 << 20:x}",
            },
            Arguments =
            [
                "--http-port", $"{httpPort}", "--gateway-port", $"{gatewayPort}", "--max-session-timeout", $"{SessionTimeout}",
                "--log-grain", "true", "--super-digest", "super:D/InIHSb7yEEbrWz8b9l71RjZJU=", .. SiloOptions.AnonymousConsole,
            ],
        })
    {
        _probe = probe;
        _disk = disk;
        _http = new HttpClient { BaseAddress = new Uri($"http://127.0.0.1:{httpPort}"), Timeout = Soon };
        Gateway = new IPEndPoint(IPAddress.Loopback, gatewayPort);
        Http = new IPEndPoint(IPAddress.Loopback, httpPort);
    }

    public IPEndPoint Gateway { get; }

    public IPEndPoint Http { get; }

    public FaultInjection Disk => _disk ?? throw new SkipException("needs LD_PRELOAD of Linux");

    // The row "backups" fills the checkpoint's disk. A trim that is due meanwhile fails too, because it flushes the checkpoint.
    protected override string InjectedError =>
        @"Cannot (update the checkpoint|trim the log).*checkpoint\.db: .*database or disk is full";

    protected override IReadOnlyDictionary<string, string>? Preload => _disk?.Environment;

    // Apache ZooKeeper, which can replace the silo, has no such accounts.
    protected override Task StartAsync() => SiloExecutable.StandIn is null ? base.StartAsync() : Task.CompletedTask;

    public override async ValueTask DisposeAsync()
    {
        await base.DisposeAsync();
        _http.Dispose();
        _disk?.Dispose();
    }

    public Task<long> MeasureHeapAsync() => Started(_probe).MeasureAsync();

    /// <summary>Reads the sum of the accounts of the tree and of the clients.</summary>
    public Task<long> ReadCountedAsync() =>
        ReadMetricsAsync("memory_state_bytes", "connection_overhead_bytes", "connection_memory_bytes");

    /// <summary>Waits until the checkpoint has caught up, and the accounts have not changed for two of the silo's checks.</summary>
    /// <returns>The result of <see cref="ReadCountedAsync"/>.</returns>
    public async Task<long> WaitUntilSteadyAsync()
    {
        long counted = await ReadCountedAsync();
        await Wait.UntilAsync(async () =>
        {
            long before = counted;
            await Task.Delay(2 * DisconnectRules.CheckInterval);
            counted = await ReadCountedAsync();
            return Math.Abs(counted - before) <= MemoryAccount.Step && await ReadMetricsAsync("checkpoint_lag_rows") == 0;
        });
        return counted;
    }

    /// <summary>Reads the failed requests per second that <c>top</c> reports for a subtree.</summary>
    public async Task<double> ReadErrorRateAsync(string path) =>
        (double)JsonNode.Parse(await Started(_http).GetStringAsync($"/api/v1/top{path}"))!["total"]!["errors"]!;

    /// <summary>Reads the sum of the metrics with these names.</summary>
    public async Task<long> ReadMetricsAsync(params string[] names)
    {
        string metrics = await Started(_http).GetStringAsync("/metrics");
        var lines = metrics.Split('\n').Select(static line => line.Split(' ')).ToList();
        return names.Sum(name => (long)double.Parse(lines.Single(line => line[0] == name)[1], CultureInfo.InvariantCulture));
    }
}
