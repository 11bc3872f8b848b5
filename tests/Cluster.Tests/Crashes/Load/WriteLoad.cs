using System.Diagnostics;
using System.Net;

namespace Coordination.Cluster.Tests.Crashes.Load;

/// <summary>Several <see cref="Writer"/>s and an <see cref="Observer"/> on one server.</summary>
internal sealed class WriteLoad
{
    private static readonly TimeSpan s_maxWait = TimeSpan.FromSeconds(60);

    private readonly Observer _observer;
    private readonly List<long> _abandonedSessions = [];
    private CancellationTokenSource _stopping = new();
    private Task _running = Task.CompletedTask;

    internal WriteLoad(int seed, TimeSpan sessionTimeout, int writers = 6)
    {
        Writers = [.. Enumerable.Range(0, writers).Select(i => new Writer($"c{i}", seed + i, sessionTimeout))];
        _observer = new Observer(seed);
        Verification = new Verification(this, _observer);
    }

    internal IReadOnlyList<Writer> Writers { get; }

    internal Verification Verification { get; }

    /// <summary>The abandoned sessions, which must expire.</summary>
    internal IReadOnlyList<long> AbandonedSessions => _abandonedSessions;

    internal int Acknowledged => Writers.Sum(
        writer => writer.Writes.Count(write => write.Outcome == WriteOutcome.Acknowledged));

    internal int Sent => Writers.Sum(writer => writer.Writes.Count);

    internal IEnumerable<string> Errors => Writers.SelectMany(writer => writer.Errors).Concat(_observer.Errors);

    /// <summary>Creates the parents and the registers.</summary>
    internal async Task SetUpAsync(IPEndPoint server)
    {
        await using var client = await RawZooKeeperClient.ConnectAsync(server);
        string[] parents =
            ["/crash", Writer.SequenceParent, Writer.EphemeralParent, .. Writers.Select(writer => writer.Root)];
        string[] registers = [.. Writers.SelectMany(writer => new[] { writer.Register, writer.PairRegister })];
        var replies = parents.Concat(registers).Select(path => client.CreateAsync(path, [])).ToList();
        foreach (var reply in replies)
            Assert.Equal(ErrorCode.Ok, (await reply).Error);
        await client.CloseSessionAsync();
    }

    /// <summary>Starts all writers. Each runs until its connection ends or <see cref="StopAsync"/> is called.</summary>
    internal void Start(IPEndPoint server)
    {
        _stopping = new CancellationTokenSource();
        string[] registers = [.. Writers.Select(writer => writer.Register)];
        _running = Task.WhenAll(
            Writers.Select(writer => Task.Run(() => writer.RunAsync(server)))
                .Append(Task.Run(() => _observer.RunAsync(server, registers, _stopping.Token))));
    }

    /// <summary>Stops all writers, and disconnects those without replies after a timeout.</summary>
    internal async Task StopAsync(TimeSpan timeout)
    {
        await _stopping.CancelAsync();
        foreach (var writer in Writers)
            writer.Stop();
        try
        {
            await _running.WaitAsync(timeout);
        }
        catch (TimeoutException)
        {
            foreach (var writer in Writers)
                writer.Disconnect();
            _observer.Disconnect();
            await _running.WaitAsync(s_maxWait);
        }
    }

    /// <summary>Waits until the connections of all writers have ended.</summary>
    internal Task WaitForEndAsync() => _running.WaitAsync(s_maxWait);

    /// <summary>Writes for a while and stops. All writes must be acknowledged.</summary>
    internal async Task RunWithoutFaultsAsync(IPEndPoint server, TimeSpan duration)
    {
        int before = Sent;
        Start(server);
        await Task.Delay(duration);
        // On a busy machine, the writers may still be connecting.
        for (var waited = Stopwatch.StartNew(); Sent == before && waited.Elapsed < s_maxWait && !_running.IsCompleted;)
            await Task.Delay(10);
        await StopAsync(s_maxWait);
        Assert.True(Sent > before, "nothing was written without faults");
        foreach (var writer in Writers)
            Assert.All(writer.Writes, CheckAnswered);
    }

    /// <summary>Abandons some of the sessions, as if their processes had crashed.</summary>
    internal void AbandonSessions(Random random)
    {
        foreach (var writer in Writers.Where(_ => random.Next(4) == 0))
        {
            long abandoned = writer.AbandonSession();
            if (abandoned != 0)
                _abandonedSessions.Add(abandoned);
        }
    }

    /// <summary>Returns the acknowledged writes that were sent after a timestamp.</summary>
    internal IReadOnlyList<Write> AcknowledgedOfSentSince(long timestamp) =>
    [
        .. Writers.SelectMany(writer => writer.Writes)
            .Where(write => write.SentAt > timestamp && write.Outcome == WriteOutcome.Acknowledged),
    ];

    private static void CheckAnswered(Write write) =>
        Assert.True(
            write.Outcome is not (WriteOutcome.Unanswered or WriteOutcome.Failed), $"no acknowledgement: {write}");
}
