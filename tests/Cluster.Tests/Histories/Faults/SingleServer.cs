using System.Globalization;
using System.Net;
using Coordination.Cluster.Tests.Histories.Logs;
using Coordination.Cluster.Tests.Histories.Recording;
using Coordination.Engine.Checkpoint;
using Coordination.Storage;

namespace Coordination.Cluster.Tests.Histories.Faults;

/// <summary>A single silo on SQLite.</summary>
internal sealed class SingleServer : IServers
{
    private const int MaxPauseMilliseconds = 2000;

    private static readonly TimeSpan s_fourLetterWordTimeout = TimeSpan.FromSeconds(60);

    private readonly SiloProcess _silo;

    private SingleServer(SiloProcess silo) => _silo = silo;

    /// <summary>The arguments of all silos in these runs: all four-letter words, and a short interval for deleting
    /// containers.</summary>
    public static IReadOnlyList<string> Arguments { get; } =
        ["--four-letter-words", "*", "--container-check-interval", "300"];

    public IReadOnlyList<IPEndPoint> EndPoints => [_silo.ClientEndPoint];

    // There is no other server with a newer state.
    public TimeSpan MaxStaleness => TimeSpan.Zero;

    public bool MayLoseWrites => false;

    public Loss? Loss => null;

    public static async Task<SingleServer> StartAsync(TimeSpan tick) => new(await SiloProcess.StartAsync(
        new SiloOptions { TickTime = tick, Arguments = Arguments }));

    public async Task InjectFaultsAsync(FaultLog faultLog, Random random, CancellationToken stopping)
    {
        while (!stopping.IsCancellationRequested)
        {
            await Task.Delay(random.Next(200, 2000), stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await (random.Next(6) switch
            {
                0 => SiloFaults.TerminateAsync(_silo, "silo", faultLog, random),
                1 or 2 => SiloFaults.PauseAsync(
                    _silo, "silo", faultLog, TimeSpan.FromMilliseconds(random.Next(100, MaxPauseMilliseconds))),
                _ => SiloFaults.KillAsync(_silo, "silo", faultLog, random),
            });
        }
        await _silo.WaitUntilReadyAsync();
    }

    public async Task<bool> AnyIsOpenAsync(IReadOnlyCollection<long> sessions, CancellationToken cancellationToken)
    {
        string dump = await FourLetterWord.AskAsync(_silo.ClientEndPoint, "dump", s_fourLetterWordTimeout);
        return sessions.Any(session => dump.Contains(
            string.Create(CultureInfo.InvariantCulture, $"\t0x{session:x}\n"), StringComparison.Ordinal));
    }

    public async Task<CommittedLog> ReadLogAsync(CancellationToken cancellationToken)
    {
        await _silo.KillAsync();
        await using var folder = DataFolder.Open(_silo.DataDirectory, Genesis.State, Genesis.Znodes());
        return await CommittedLog.ReadAsync(folder.Log, cancellationToken);
    }

    public ValueTask DisposeAsync() => _silo.DisposeAsync();
}
