using System.Globalization;
using Coordination.Cluster.Tests.Histories.Checking;
using Coordination.Cluster.Tests.Histories.Clients;
using Coordination.Cluster.Tests.Histories.Faults;
using Coordination.Cluster.Tests.Histories.Promises;
using Coordination.Cluster.Tests.Histories.Recording;
using Coordination.Cluster.Tests.Histories.Requests;

namespace Coordination.Cluster.Tests.Histories;

/// <summary>One run: clients send requests while servers fail, the servers recover, and the history is checked.</summary>
internal sealed class HistoryRun
{
    private static readonly TimeSpan s_quietPeriod = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan s_expirationTimeout = TimeSpan.FromSeconds(90);
    private static readonly TimeSpan s_endTimeout = TimeSpan.FromSeconds(420);

    private readonly IServers _servers;
    private readonly int _seed;
    private readonly RunHistory _history;
    private readonly FaultLog _faultLog;
    private readonly List<HistoryClient> _clients;
    private readonly List<ReadingClient> _readers;
    private readonly HistoryClient _first;

    public HistoryRun(IServers servers, int seed, int clients, TimeSpan sessionTimeout, TimeSpan maxTimeout)
    {
        _servers = servers;
        _seed = seed;
        _history = new RunHistory { MaxStaleness = servers.MaxStaleness };
        _faultLog = new FaultLog(_history);
        _clients = [.. Enumerable.Range(1, clients).Select(Client)];
        _first = Client(0);
        _readers = [.. servers.EndPoints.Select((server, number) => new ReadingClient(
            server, unchecked((seed * 31) - 1 - number), _history, maxTimeout))];

        HistoryClient Client(int number) => new(
            string.Create(CultureInfo.InvariantCulture, $"c{number}"), unchecked((seed * 31) + number), servers.EndPoints,
            _history, sessionTimeout, reportsEvents: servers.MayLoseWrites);
    }

    /// <summary>The faults of the run.</summary>
    public IEnumerable<string> Faults => _faultLog.Lines;

    /// <summary>Runs the clients and the faults, and checks the history.</summary>
    public async Task<IReadOnlyList<Violation>> RunAsync(TimeSpan duration)
    {
        using var ending = new CancellationTokenSource(duration + s_endTimeout);
        foreach (string root in RequestSource.Roots)
            await _first.EnsureAsync(new CreateRequest(root, "0"), ending.Token);
        using var stoppingClients = new CancellationTokenSource();
        var working = Task.WhenAll(
        [
            .. _clients.Select(client => Task.Run(() => client.RunAsync(stoppingClients.Token))),
            .. _readers.Select(reader => Task.Run(() => reader.RunAsync(stoppingClients.Token))),
        ]);
        using (var stoppingFaults = new CancellationTokenSource(duration))
            await _servers.InjectFaultsAsync(_faultLog, new Random(_seed), stoppingFaults.Token);
        _faultLog.Note("all servers have recovered");
        await Task.Delay(s_quietPeriod, ending.Token);
        await stoppingClients.CancelAsync();
        await working.WaitAsync(ending.Token);
        await WaitForExpirationAsync();
        _history.Loss = _servers.Loss;
        _history.Log = await _servers.ReadLogAsync(ending.Token);
        return HistoryChecker.Check(_history);
    }

    /// <summary>The numbers of entries, sessions, operations and faults.</summary>
    public string Summary()
    {
        var operations = _history.Operations.ToList();
        return $"seed {_seed}: {_history.Log.Entries.Count} entries; {_history.Sessions.Count} sessions, "
            + $"{_history.Sessions.Sum(session => session.Connections.Count)} connections, "
            + $"{_history.Sessions.Count(session => session.ExpirationReportedAt is not null)} reported as expired; "
            + $"{operations.Count} operations, {operations.Count(operation => operation.IsAcknowledged)} writes acknowledged, "
            + $"{operations.Count(operation => operation.IsRejected)} rejected, "
            + $"{operations.Count(operation => operation.Response is null)} unknown, "
            + $"{RepeatedWrites(operations).Count()} sent again, "
            + $"of which {RepeatedWrites(operations).Count(repeated => repeated.IsAcknowledged)} were acknowledged; "
            + $"{_history.Sessions.Sum(session => session.Connections.Sum(connection => connection.Events.Count))} events; "
            + $"{LocksHaveOneHolder.Holds(_history).DistinctBy(hold => hold.Path).Count()} locks acquired; "
            + (_history.Loss is { } loss ? $"{loss.Entries.Count()} entries lost; " : "")
            + $"faults: {_faultLog.Summary}";
    }

    private static IEnumerable<Operation> RepeatedWrites(IEnumerable<Operation> operations) => operations
        .Where(operation => operation.Number is not null)
        .GroupBy(operation => (operation.Session.Id, operation.Number!.Value.Number))
        .SelectMany(attempts => attempts.Skip(1));

    // All clients have left by then. The checker reports sessions that are still open.
    private async Task WaitForExpirationAsync()
    {
        using var timeout = new CancellationTokenSource(s_expirationTimeout);
        var sessions = _history.Sessions.Select(session => session.Id).ToHashSet();
        try
        {
            while (await _servers.AnyIsOpenAsync(sessions, timeout.Token))
                await Task.Delay(200, timeout.Token);
        }
        catch (OperationCanceledException)
        {
            _faultLog.Note("some abandoned sessions are still open");
        }
    }
}
