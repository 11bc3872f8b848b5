using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using System.Diagnostics.Tracing;
using System.Reflection.Metadata;
using System.Reflection.PortableExecutable;
using Coordination.Protocol;
using Microsoft.Data.Sqlite;
using Microsoft.Extensions.Logging;

namespace Coordination.Client.Tests.Embedding;

/// <summary>The server changes nothing for the whole process. These tests observe the process, so no other runs beside
/// them.</summary>
[Collection(ExclusiveCollection.Name)]
public sealed class SharedProcessTests : EmbeddingTest
{
    private static readonly string[] s_processWide =
    [
        "Environment.Exit", "Environment.FailFast", "Environment.set_ExitCode", "Environment.SetEnvironmentVariable",
        "Environment.set_CurrentDirectory", "PosixSignalRegistration.", "Console.", "AppContext.SetSwitch", "AppContext.SetData",
        "AppDomain.add_", "ThreadPool.SetM", "GCSettings.set_", "Batteries_V2.", "raw.", "SqliteConnection.",
        "DbProviderFactories.", "NpgsqlLoggingConfiguration.", "Encoding.RegisterProvider", "CultureInfo.set_Default",
    ];

    [Fact]
    public void Libraries_of_the_server_use_no_exit_signal_or_global_setting()
    {
        string[] libraries =
        [
            "Consensus", "Embedded", "Engine", "Ensemble", "Grains", "Hosting", "Inspection", "Migration", "Server",
            "Storage", "WebConsole", "ZooKeeperFrontend",
        ];
        Assert.All(libraries, static library => Assert.Empty(ProcessWideCallsOf(library)));
        // The executable handles signals, and enables inline socket completions.
        Assert.Contains("PosixSignalRegistration.Create", ProcessWideCallsOf("Silo"));
        Assert.Contains("Environment.SetEnvironmentVariable", ProcessWideCallsOf("Silo"));
    }

    [Fact]
    public async Task Settings_of_the_applications_SQLite_do_not_reach_the_server()
    {
        using var own = new SqliteConnection("Data Source=:memory:");
        own.Open();
        using var large = new SqliteCommand("SELECT randomblob(500000)", own);
        SQLitePCL.raw.sqlite3_hard_heap_limit64(200_000);
        try
        {
            await (await StartAsync([])).Client.CreateAsync("/large", new byte[500_000]);
            Assert.Equal(SQLitePCL.raw.SQLITE_NOMEM, Assert.Throws<SqliteException>(large.ExecuteScalar).SqliteErrorCode);
        }
        finally
        {
            SQLitePCL.raw.sqlite3_hard_heap_limit64(0);
        }
    }

    [LinuxFact]
    public async Task Server_and_client_open_no_socket_by_default()
    {
        var before = Sockets();
        var application = await StartAsync([]);
        await application.Client.CreateAsync("/jobs");
        Assert.Empty(Sockets().Except(before));

        // A server of an ensemble only listens for the others.
        var member = await StartAsync(
            [$"DataDir={Folder.Combine("1")}", $"Ensemble=1=127.0.0.1:{FreePort.Take()}", "ServerId=1", "NoFounding=false"]);
        await member.Client.CreateAsync("/jobs");
        Assert.Single(Sockets().Except(before));

        static List<string> Sockets() =>
        [
            .. new DirectoryInfo("/proc/self/fd").EnumerateFileSystemInfos().Select(static file => file.LinkTarget ?? "")
                .Where(static target => target.StartsWith("socket:", StringComparison.Ordinal)),
        ];
    }

    [Fact]
    [Trait("Length", "long")]
    public async Task Memory_limit_counts_only_the_tree_and_forces_no_collection()
    {
        using var collections = new InducedCollections();
        byte[] ballast = new byte[64 << 20];
        var client = (await StartAsync(["MemoryHardLimit=4"])).Client;
        byte[] megabyte = new byte[1_000_000];
        await client.CreateAsync("/tree");
        for (int i = 0; i < 4; i++)
            await client.CreateAsync($"/tree/{i}", megabyte);
        await client.CreateAsync("/last", megabyte);
        await Wait.UntilAsync(async () => !await CanGrowAsync());
        var rejection = await Assert.ThrowsAsync<CoordinationException>(async () => await client.CreateAsync("/more", megabyte));
        Assert.EndsWith("because the server is above its memory limit (--memory-hard-limit)", rejection.Message);
        await client.DeleteRecursiveAsync("/tree");
        await Wait.UntilAsync(CanGrowAsync);
        GC.KeepAlive(ballast);

        // Events arrive in their order, so this one comes after any of the server. Its generation would not identify it, because
        // the runtime can choose an older one than was requested.
        int earlier = GC.CollectionCount(0);
        GC.Collect();
        await Wait.UntilAsync(() => collections.Numbers.Any(number => number > earlier));
        Assert.Single(collections.Numbers);

        async Task<bool> CanGrowAsync()
        {
            try
            {
                await client.CreateAsync($"/{Guid.NewGuid()}", new byte[1]);
                return true;
            }
            catch (CoordinationException rejection) when (rejection.Code == ErrorCode.SystemError)
            {
                return false;
            }
        }
    }

    [Fact]
    public async Task Metrics_ignore_the_meters_of_others()
    {
        using var meter = new Meter("Coordination");
        var foreign = meter.CreateHistogram<double>("foreign");
        int port = FreePort.Take();
        var application = await StartAsync([$"MetricsPort={port}"]);
        await application.Client.CreateAsync("/jobs");
        Assert.False(foreign.Enabled);
        using var browser = new HttpClient();
        string metrics = await browser.GetStringAsync($"http://127.0.0.1:{port}/metrics");
        Assert.Contains("batch_bytes_count", metrics);
        Assert.DoesNotContain("foreign", metrics);
    }

    [Fact]
    public async Task Blocked_code_of_the_application_stops_no_write()
    {
        using var blocker = new Blocker();
        int port = FreePort.Take();
        // The thread that commits logs each flush as slow.
        string[] options = ["FsyncWarningThreshold=0", $"ClientPort={port}"];
        var client = (await StartAsync(options, builder => builder.Logging.AddProvider(blocker))).Client;
        await using var other = await Wait.ForAsync(CoordinationClient.ConnectAsync($"127.0.0.1:{port}"));
        await client.ExistsAsync("/watched", _ => blocker.Block("watcher"));
        var continued = Task.Run(async () =>
        {
            await client.CreateAsync("/first");
            blocker.Block("continuation");
        });
        try
        {
            await Wait.UntilAsync(() => blocker.Callers.Count == 2);
            await other.CreateAsync("/watched");
            await Wait.UntilAsync(() => blocker.Callers.Count == 3);
            await Wait.ForAsync(other.CreateAsync("/last").AsTask());
        }
        finally
        {
            blocker.Release();
        }
        await continued;
        Assert.All(blocker.Callers, static caller => Assert.True(caller.Value, caller.Key));
    }

    private static List<string> ProcessWideCallsOf(string library)
    {
        using var file = new PEReader(File.OpenRead(Path.Combine(AppContext.BaseDirectory, $"Coordination.{library}.dll")));
        var metadata = file.GetMetadataReader();
        return
        [
            .. metadata.MemberReferences.Select(metadata.GetMemberReference)
                .Where(static member => member.Parent.Kind == HandleKind.TypeReference)
                .Select(member => metadata.GetString(metadata.GetTypeReference((TypeReferenceHandle)member.Parent).Name)
                    + $".{metadata.GetString(member.Name)}")
                .Where(static call => s_processWide.Any(name => call.StartsWith(name, StringComparison.Ordinal))),
        ];
    }

    private sealed class InducedCollections : EventListener
    {
        private const EventKeywords Collections = (EventKeywords)1;

        public ConcurrentQueue<uint> Numbers { get; } = new();

        protected override void OnEventSourceCreated(EventSource eventSource)
        {
            if (eventSource.Name == "Microsoft-Windows-DotNETRuntime")
                EnableEvents(eventSource, EventLevel.Informational, Collections);
        }

        // The reasons are Induced, InducedNotForced, InducedCompacting and InducedAggressive.
        protected override void OnEventWritten(EventWrittenEventArgs eventData)
        {
            if (eventData is { EventName: "GCStart_V2", Payload: [uint number, _, 1u or 7u or 10u or 17u, ..] })
                Numbers.Enqueue(number);
        }
    }

    // Blocks its callers, and the log of the server's writes.
    private sealed class Blocker : ILoggerProvider, ILogger
    {
        private readonly TaskCompletionSource _released = new();

        /// <summary>Whether each caller is on the thread pool.</summary>
        public ConcurrentDictionary<string, bool> Callers { get; } = new();

        public void Block(string caller)
        {
            Callers.TryAdd(caller, Thread.CurrentThread.IsThreadPoolThread);
            _released.Task.Wait();
        }

        public void Release() => _released.TrySetResult();

        public void Dispose() => Release();

        public ILogger CreateLogger(string categoryName) =>
            categoryName.StartsWith("Coordination.Server.Writing", StringComparison.Ordinal) ? this : new RecordedLog();

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
            Block("log");
    }
}
