using System.Diagnostics;
using Coordination.Cluster.Tests.Histories.Checking;
using Coordination.Cluster.Tests.Histories.Clients;
using Coordination.Cluster.Tests.Histories.Faults;
using Coordination.Cluster.Tests.Histories.Logs;
using Coordination.Cluster.Tests.Histories.Promises;
using Coordination.Cluster.Tests.Histories.Recording;
using Coordination.Cluster.Tests.Histories.Requests;

namespace Coordination.Cluster.Tests.Load;

/// <summary>Clients that write, read and watch below <see cref="RequestSource.Root"/>, and record everything. At the end, the
/// <see cref="HistoryChecker"/> compares the record and the tree of each silo with the log.</summary>
internal sealed class WriteLoad : IAsyncDisposable
{
    private const int GrainClients = 12;
    private const int MaxSessionTicks = 20;
    private const int MaxViolationLength = 600;

    private readonly ITestCluster _cluster;
    private readonly LoadOptions _options;
    private readonly RunHistory _history;
    private readonly CancellationTokenSource _stopping = new();
    private readonly List<Task> _running = [];

    private WriteLoad(ITestCluster cluster, LoadOptions options)
    {
        (_cluster, _options) = (cluster, options);
        _history = new RunHistory
        {
            MaxStaleness = cluster.Mode == ClusterMode.Standalone ? TimeSpan.Zero : cluster.Options.Lease,
            HasOtherClients = !options.HasFailingClients,
            BeginsWithNumbers = cluster.Options.Version.Arguments is not ["--format-level", "1"],
            SessionBound = options.HasFailingClients ? new(cluster.Options.TickTime, cluster.Options.Lease) : null,
        };
        Faults = new FaultLog(_history);
        Clients =
        [
            .. Enumerable.Range(0, options.ClientsPerSilo * options.Servers!.Count)
                .Select(number => new HistoryClient(number, options, _history)),
        ];
    }

    public IReadOnlyList<HistoryClient> Clients { get; }

    /// <summary>Notes for the message of a failed verification.</summary>
    public FaultLog Faults { get; }

    public IEnumerable<Operation> Operations => _history.Operations;

    /// <summary>Starts the clients, and waits until each has written.</summary>
    public static async Task<WriteLoad> StartAsync(ITestCluster cluster, LoadOptions? options = null)
    {
        options ??= new LoadOptions();
        var load = new WriteLoad(cluster, options with { Servers = options.Servers ?? cluster.EndPoints });
        try
        {
            await load.StartClientsAsync();
            await load.WaitUntilAllWriteAsync();
            return load;
        }
        catch
        {
            await load.DisposeAsync();
            throw;
        }
    }

    /// <summary>Waits until each client has received the acknowledgement of a new write.</summary>
    public async Task WaitUntilAllWriteAsync()
    {
        long since = Stopwatch.GetTimestamp();
        await Wait.UntilAsync(
            () => _running.Exists(static client => client.IsFaulted) || Clients.All(client => client.HasWrittenSince(since)),
            () => $"no writes of {string.Join(", ", Clients.Where(client => !client.HasWrittenSince(since)))}{_cluster.Output}");
        await ThrowFailuresAsync();
    }

    /// <summary>Ends the load once all clients write again, and checks every promise.</summary>
    /// <param name="silos">The silos whose trees are checked; null for all. In an ensemble the first one has to run.</param>
    /// <param name="database">The database that has replaced that of the cluster, if any.</param>
    /// <param name="loss">The writes that were lost with a database, if any.</param>
    /// <param name="archive">The earlier rows of an ensemble whose folders were replaced.</param>
    /// <returns>A summary for the output of the test.</returns>
    public async Task<string> VerifyAsync(
        IEnumerable<SiloProcess>? silos = null, PostgresServer? database = null, Loss? loss = null, LogArchive? archive = null)
    {
        await WaitUntilAllWriteAsync();
        _history.StoppedAt = _history.Now;
        await _stopping.CancelAsync();
        await Wait.ForAsync(Task.WhenAll(_running)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await ThrowFailuresAsync();
        Assert.True(_running.TrueForAll(static client => client.IsCompleted), $"a client does not end{_cluster.Output}");

        SiloProcess[] checkedSilos = [.. silos ?? _cluster.Silos];
        long last = 0;
        foreach (var silo in checkedSilos)
            last = Math.Max(last, await TreeReader.ReadAsync(silo, _history));
        _history.Loss = loss;
        await Wait.UntilAsync(
            async () => (_history.Log = await ClusterLog.ReadAsync(_cluster, database, archive)).LastZxid >= last
                && !IsAnySessionOpen(),
            () => $"the log ends before 0x{last:x}, or the session of a client that has left is open\n{Violations()}");
        string violations = Violations();
        Assert.True(violations.Length == 0, $"{violations}\n\n{string.Join('\n', Faults.Lines)}\n\n{Summary()}");
        await ClusterLog.AssertCopiesAgreeAsync(_cluster, checkedSilos);
        return Summary();
    }

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        await Wait.ForAsync(Task.WhenAll(_running)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _stopping.Dispose();
    }

    private async Task StartClientsAsync()
    {
        using var timeout = new CancellationTokenSource(Wait.Timeout);
        var first = new HistoryClient(Clients.Count, _options, _history);
        foreach (string root in RequestSource.Roots)
            await first.EnsureAsync(new CreateRequest(root, "0"), timeout.Token);
        _running.AddRange(Clients.Select(client => Task.Run(() => client.RunAsync(_stopping.Token))));
        if (_options.Grains is { } grains)
            await StartGrainClientsAsync(grains);
        if (!_options.HasFailingClients)
            return;
        foreach (var (number, server) in _options.Servers!.Index())
        {
            var reader = new ReadingClient(server, _options.Seed - number, _history, MaxSessionTicks * _cluster.Options.TickTime);
            _running.Add(Task.Run(() => reader.RunAsync(_stopping.Token)));
        }
    }

    private async Task StartGrainClientsAsync(Orleans.IGrainFactory grains)
    {
        foreach (string path in (string[])[GrainHistory.Root, GrainHistory.KeyParent, GrainHistory.Fenced, .. GrainHistory.Keys])
            await grains.GetGrain<Grains.IZnodeGrain>(path).CreateAsync(new(null));
        for (int number = 0; number < GrainClients; number++)
        {
            _history.GrainClients.Add(new GrainHistory($"g{number}", IsOrdered: number % 2 == 0));
            var client = new GrainClient(grains, _history.GrainClients[^1], Faults, _options.Seed + number);
            _running.Add(Task.Run(() => client.RunAsync(_stopping.Token)));
        }
        await Wait.UntilAsync(() => _history.GrainClients.TrueForAll(static client => client.Start > 0 && !client.Events.IsEmpty));
    }

    // A failed assertion of one client must not be hidden by a stall that another has noticed.
    private Task ThrowFailuresAsync() => _running.Where(static client => client.IsFaulted)
        .MinBy(static client => client.Exception!.InnerException is TimingException) ?? Task.CompletedTask;

    private bool IsAnySessionOpen() => _history.Log.OpenSessions().Overlaps(_history.Sessions.Select(static session => session.Id));

    private string Violations() => string.Join(
        '\n', HistoryChecker.Check(_history).Select(static violation => string.Concat($"{violation}".Take(MaxViolationLength))));

    private string Summary()
    {
        var operations = Operations.ToList();
        var connections = _history.Sessions.SelectMany(static session => session.Connections).ToList();
        int repeated = operations.Where(static operation => operation.Number is not null)
            .GroupBy(static operation => (operation.Session.Id, operation.Number!.Value.Number))
            .Sum(static sent => sent.Count() - 1);
        return $"COORDINATION_CLUSTER_SEED={_options.Seed}: {_history.Log.Entries.Count} entries; "
            + $"{_history.Sessions.Count} sessions, {connections.Count} connections, "
            + $"{_history.Sessions.Count(static session => session.ExpirationReportedAt is not null)} reported as expired; "
            + $"{operations.Count} operations, {operations.Count(static one => one.IsAcknowledged)} writes acknowledged, "
            + $"{operations.Count(static one => one.IsRejected)} rejected, {operations.Count(static one => one.Response is null)} "
            + $"unknown, {repeated} sent again; {connections.Sum(static connection => connection.Events.Count)} events; "
            + $"{LocksHaveOneHolder.Holds(_history).DistinctBy(static hold => hold.Path).Count()} locks acquired; "
            + (_options.Grains is null ? "" : $"{_history.GrainClients.Sum(static one => one.Writes.Count)} writes and "
                + $"{_history.GrainClients.Sum(static one => one.Events.Count)} events of Orleans clients; ")
            + (_history.Loss is { } loss ? $"{loss.Entries.Count()} entries lost; " : "") + Faults.Summary;
    }
}
