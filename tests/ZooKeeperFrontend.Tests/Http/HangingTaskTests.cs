using System.Net;
using System.Security.Cryptography.X509Certificates;
using Coordination.Hosting;
using Coordination.Hosting.Modes;
using Coordination.Hosting.Monitoring;
using Coordination.Hosting.Options;
using Coordination.Server.Background;
using Coordination.Storage;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Coordination.ZooKeeperFrontend.Tests.Http;

/// <summary>Blocks the background tasks of a real silo, and asks its monitors as an operator would.</summary>
[Trait("Length", "long")]
public sealed class HangingTaskTests : IDisposable
{
    // With PostgreSQL, the task ends at once.
    private const string DiskTask = "measurement of the disk";

    private static readonly string[] s_ofAllModes =
    [
        "check of the certificates", "check of the memory", "deactivation of idle grains", "extensions", "format level",
        "reading of the certificates of the secure client port", "removal of containers and expired znodes",
        "sampling of the figures", "search for hanging tasks", "search for jobs, queues and counters", "session expiry",
        "update of the restrictions", "backup", "backup of changes", "backup program", "backup program for changes",
        "checkpoint", "activation of the grains of sessions", "reading of the users file",
    ];

    private static readonly string[] s_ofClusters =
        ["check for isolation", "check of the lease", "ensemble configuration", "heartbeat", "log reading"];

    private static readonly Dictionary<string, string[]> s_periodic = new()
    {
        ["Standalone"] = [.. s_ofAllModes, DiskTask, "check for a full disk", "search for deleted files"],
        ["Ensemble"] =
        [
            .. s_ofAllModes, .. s_ofClusters, DiskTask, "measurement of the links", "report of damage", "search for damage",
            "search for deleted files",
        ],
        ["Postgres"] =
            [.. s_ofAllModes, .. s_ofClusters, "check of the log grain", "database check", "search for paused database sessions"],
    };

    // These wait for events. A start that follows a stop with an open session causes each of them.
    private static readonly string[] s_afterStart =
        ["activation of grains with subscribers", "adoption of sessions", "expiry of read-only sessions", "Orleans runtime"];

    // These only record the failures of a step of another task, which is the one that hangs.
    private static readonly string[] s_steps =
    [
        "check of the counters", "check of the queues", "job monitor", "log trimming", "start of Orleans",
    ];

    private readonly TemporaryDirectory _folder = new();
    private readonly IPEndPoint _clientPort = new(IPAddress.Loopback, FreePort.Take());
    private readonly string _ensemble = $"1=localhost:{FreePort.Take()}";
    private readonly HttpClient _http = new() { BaseAddress = new Uri($"http://127.0.0.1:{FreePort.Take()}") };

    public static TheoryData<string> TasksAfterStart => [.. s_afterStart];

    public void Dispose()
    {
        _http.Dispose();
        _folder.Dispose();
    }

    [Theory]
    [InlineData("Standalone")]
    [InlineData("Ensemble")]
    [InlineData("Postgres")]
    public async Task Monitors_report_each_periodic_task_that_hangs(string mode)
    {
        await using var database = mode == "Postgres" ? await PostgresServer.StartAsync() : null;
        var tasks = new BackgroundTasks(TimeProvider.System);
        await using var silo = await StartAsync(mode, tasks, database);
        await Wait.UntilAsync(
            () => !s_periodic[mode].Except(NamesOf(tasks)).Any(), () => $"the tasks are: {string.Join(", ", NamesOf(tasks))}");
        Assert.Empty(NamesOf(tasks).Except([.. s_periodic[mode], .. s_afterStart, .. s_steps, DiskTask]));

        foreach (string name in s_periodic[mode])
        {
            using (var hang = new Hang(tasks.Get(name)))
                await ExpectReportAsync(hang, name);
            await ExpectHealthAsync();
        }
    }

    [Theory]
    [MemberData(nameof(TasksAfterStart))]
    public async Task Monitors_report_a_task_that_hangs_after_the_start(string name)
    {
        var first = await StartAsync("Ensemble", new BackgroundTasks(TimeProvider.System));
        await using var client = await RawZooKeeperClient.ConnectAsync(_clientPort);
        await first.DisposeAsync();

        var tasks = new BackgroundTasks(TimeProvider.System);
        using var hang = new Hang(tasks.Get(name));
        var starting = StartAsync("Ensemble", tasks);
        try
        {
            await ExpectReportAsync(hang, name);
            hang.Dispose();
            await ExpectHealthAsync();
        }
        finally
        {
            hang.Dispose();
            await (await starting).DisposeAsync();
        }
    }

    [Fact]
    public async Task Monitors_report_a_hanging_check_of_a_replaced_ZooKeeper()
    {
        const string Name = "check of the replaced ZooKeeper";
        var folder = Directory.CreateDirectory(Path.Combine(_folder.Combine("zookeeper"), "version-2"));
        string record = """{"state":{"stage":0,"voters":""},"acceptedEpoch":null,"isSingle":true}""";
        File.WriteAllText(Path.Combine(folder.FullName, "coordination-switch"), record);
        string zooCfg = _folder.Combine("zoo.cfg");
        File.WriteAllText(zooCfg, $"dataDir={folder.Parent!.FullName.Replace('\\', '/')}\nadmin.enableServer=false\n");
        // A silo without data does not start beside a locked folder.
        await (await StartAsync("Standalone", new BackgroundTasks(TimeProvider.System))).DisposeAsync();
        var tasks = new BackgroundTasks(TimeProvider.System);
        await using var silo = await StartAsync("Standalone", tasks, zooCfg: zooCfg);

        using (var hang = new Hang(tasks.Get(Name)))
            await ExpectReportAsync(hang, Name);
        await ExpectHealthAsync();
    }

    [Fact]
    public void Log_names_a_task_that_hangs_at_two_checks()
    {
        var time = new ManualTimeProvider();
        var tasks = new BackgroundTasks(time);
        var lines = new Lines();
        var log = new HangLog(tasks, time, lines);
        var hanging = tasks.Get("checkpoint");
        var paused = tasks.Get("heartbeat");
        hanging.Progressed();
        paused.Progressed();

        time.Advance(TimeSpan.FromMinutes(1));
        log.Check();
        paused.Progressed();
        log.Check();
        log.Check();
        Assert.StartsWith("The background task \"checkpoint\" has made no progress for 60 s", Assert.Single(lines));

        hanging.Progressed();
        log.Check();
        Assert.Equal(["The background task \"checkpoint\" makes progress again"], lines.Skip(1));
    }

    private static IEnumerable<string> NamesOf(BackgroundTasks tasks) => tasks.All.Select(static task => task.Name);

    private async Task ExpectReportAsync(Hang hang, string name)
    {
        await Wait.UntilAsync(() => hang.HasBegun, () => $"the task \"{name}\" reports no progress");
        await ExpectTextAsync(
            $"a report of \"{name}\"", text => text.Contains($"degraded: {name} has been failing", StringComparison.Ordinal));
        string metrics = await _http.GetStringAsync("/metrics");
        Assert.Contains($"background_task_failure_info{{task=\"{name}\",cause=\"{BackgroundTask.Hangs}\"}} 1\n", metrics);
        Assert.DoesNotContain($"background_task_failing_seconds{{task=\"{name}\"}} 0\n", metrics);
        Assert.Contains($"he {name} has been failing", await FourLetterWord.AskAsync(_clientPort, "diag", Wait.Timeout));
    }

    private Task ExpectHealthAsync() => ExpectTextAsync("readiness", static text => text.Trim() == "ready");

    private async Task ExpectTextAsync(string expected, Func<string, bool> isExpected)
    {
        string text = "";
        await Wait.UntilAsync(
            async () =>
            {
                using var response = await _http.GetAsync("/healthz");
                text = await response.Content.ReadAsStringAsync();
                return isExpected(text);
            },
            () => $"expected {expected}, but the text is: {text}");
    }

    private Task<Hosting.RunningSilo> StartAsync(
        string mode, BackgroundTasks tasks, PostgresServer? database = null, string? zooCfg = null)
    {
        using var authority = new TestAuthority("authority");
        using var certificate = authority.Sign("CN=localhost");
        string keyStore = _folder.Combine("server.p12");
        File.WriteAllBytes(keyStore, certificate.Export(X509ContentType.Pkcs12));
        File.WriteAllText(_folder.Combine("users"), "anna:secret\n");
        string[] ofMode = mode switch
        {
            "Postgres" => ["--database", database!.ConnectionString, "--forward-writes", "true"],
            "Ensemble" =>
            [
                "--data-dir", _folder.Combine("data"), "--ensemble", _ensemble, "--server-id", "1", "--no-founding", "false",
                "--election-timeout", "1000",
            ],
            _ => ["--data-dir", _folder.Combine("data")],
        };
        string[] arguments =
        [
            .. ofMode, "--http-port", $"{_http.BaseAddress!.Port}", "--client-port", $"{_clientPort.Port}",
            "--silo-port", $"{FreePort.Take()}", "--gateway-port", $"{FreePort.Take()}", "--silo-lease", "30000",
            "--secure-client-port", $"{FreePort.Take()}", "--tls-key-store", keyStore, "--tls-client-auth", "none",
            "--container-check-interval", "500", "--four-letter-words", "diag", "--sasl-users-file", _folder.Combine("users"),
            "--backup-dir", _folder.Combine("backups"), "--backup-changes", "1s", "--backup-program", Environment.ProcessPath!,
            .. zooCfg is null ? [] : (string[])["--zoo-cfg", zooCfg],
        ];
        var sources = OptionSources.Read(arguments, new Dictionary<string, string>(), []);
        var setup = new SiloSetup(SiloOptionsReader.Read(sources.Configuration))
        {
            ZooCfg = sources.ZooCfg,
            ConfigureServices = services => services.AddSingleton(tasks),
        };
        return Hosting.RunningSilo.StartAsync(setup, SiloMode.Select, default);
    }

    /// <summary>Blocks a task in its next usual step. That step is overdue as soon as its pause has passed.</summary>
    private sealed class Hang : IDisposable
    {
        private readonly TaskCompletionSource _begun = new();
        private readonly TaskCompletionSource _ended = new();
        private readonly BackgroundTask _task;
        private readonly TimeSpan _maxStep;

        public Hang(BackgroundTask task)
        {
            _task = task;
            _maxStep = task.MaxStep;
            task.OnStep = extra =>
            {
                // A rare step, such as the shrinking of the checkpoint, may announce more time than this test waits.
                if (extra >= Wait.Timeout)
                    return;
                task.MaxStep = TimeSpan.Zero;
                task.OnStep = null;
                _begun.TrySetResult();
                _ended.Task.Wait();
                task.MaxStep = _maxStep;
            };
        }

        public bool HasBegun => _begun.Task.IsCompleted;

        public void Dispose()
        {
            _task.OnStep = null;
            _ended.TrySetResult();
        }
    }

    private sealed class Lines : List<string>, ILogger<HangLog>
    {
        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
            Add(formatter(state, exception));
    }
}
