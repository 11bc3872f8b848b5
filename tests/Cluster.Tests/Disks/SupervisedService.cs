using System.Text.Json.Nodes;
using Coordination.Storage.Folders;
using Coordination.Storage.Reading;
using Coordination.Storage.Segments;
using Coordination.Storage.Sqlite;

namespace Coordination.Cluster.Tests.Disks;

/// <summary>Silos with failing disks, a supervisor that starts them again, and the writes that they have acknowledged.</summary>
internal sealed class SupervisedService(ITestCluster cluster, FaultInjection[] disks) : IAsyncDisposable
{
    /// <summary>A few writes of this size make a silo flush its checkpoint and trim its log.</summary>
    internal const int LargeWrite = 400_000;
    // MemberOptions.MaxCachedBytes.
    private const int CachedRowBytes = 4 << 20;

    private static readonly TimeSpan s_attempt = TimeSpan.FromSeconds(3);

    private readonly List<string> _acknowledged = [];
    private string _lastExit = "";
    private string _damagedLog = "";
    private int _writes;

    internal IReadOnlyList<SiloProcess> Silos => cluster.Silos;

    internal IReadOnlyList<FaultInjection> Disks => disks;

    internal static async Task<SupervisedService> StartAsync(ClusterMode mode)
    {
        FaultInjection[] disks = [new(), new(), new()];
        var options = ClusterOptions.LongTimeouts with
        {
            Environment = silo => disks[silo].Environment,
            Arguments = static _ => ["--log-retention", "1"],
        };
        var service = new SupervisedService(await TestCluster.StartAsync(mode, options), disks);
        await service.VerifyAsync();
        return service;
    }

    /// <summary>Starts each silo that has exited, until a condition holds.</summary>
    internal Task SuperviseUntilAsync(string description, Func<Task<bool>> condition, int? staysDown = null) => Wait.UntilAsync(
        async () =>
        {
            foreach (var silo in Silos.Where((silo, index) => silo.HasExited && index != staysDown))
            {
                int exitCode = await silo.WaitForExitAsync(Wait.Timeout);
                _lastExit = silo.Output;
                Assert.True(exitCode is 1 or 128 + 9, $"a silo has crashed with {exitCode}:\n{_lastExit}");
                silo.LaunchAgain();
            }
            return await condition();
        },
        () => $"expected that {description}. The last exit:\n{_lastExit}{cluster.Output}");

    /// <summary>Creates a znode, and returns whether that was acknowledged.</summary>
    internal Task<bool> TryWriteAsync(int silo, int size = 1) => TryAsync(silo, async client =>
    {
        string name = $"write-{_writes++}";
        if (!(await client.CreateAsync($"/{name}", null).WaitAsync(s_attempt)).IsOk)
            return false;
        _acknowledged.Add(name);
        return (await client.SetDataAsync("/", new byte[size]).WaitAsync(s_attempt)).IsOk || size == 1;
    });

    /// <summary>Waits until each silo accepts a write, and checks that it has all acknowledged ones.</summary>
    internal async Task VerifyAsync()
    {
        for (int silo = 0; silo < Silos.Count; silo++)
        {
            await SuperviseUntilAsync(
                $"silo {silo} serves", async () => await TryWriteAsync(silo) && await TryAsync(silo, CheckWritesAsync));
        }

        async Task<bool> CheckWritesAsync(RawZooKeeperClient client)
        {
            var children = await client.GetChildrenAsync("/").WaitAsync(s_attempt);
            if (children.IsOk)
                Assert.Empty(_acknowledged.Except(children.Value));
            return children.IsOk;
        }
    }

    /// <summary>Kills all silos, and empties their folders.</summary>
    internal async Task EraseAsync()
    {
        await Task.WhenAll(Silos.Select(static silo => silo.KillAsync()));
        foreach (var silo in Silos)
            Directory.Delete(silo.DataDirectory, recursive: true);
        _acknowledged.Clear();
    }

    /// <summary>Kills all silos, gives the recovered folder to one of them, and empties the others.</summary>
    internal async Task RecoverAsync(int founder)
    {
        await Task.WhenAll(Silos.Select(static silo => silo.KillAsync()));
        string[] folders = [.. Silos.Select(static silo => silo.DataDirectory)];
        var run = await ToolRun.RunAsync(
            servers: "", ["ensemble", "recover", "-o", "json", .. folders.Select(static folder => $"--data-dir={folder}")]);
        Assert.True(run.ExitCode == 0, run.Error);
        string recovered = $"{JsonNode.Parse(run.Text)!["dataDir"]}";
        foreach (string folder in folders.Where(folder => folder != recovered))
            Directory.Delete(folder, recursive: true);
        if (recovered != folders[founder])
            Directory.Move(recovered, folders[founder]);
    }

    /// <summary>Kills a silo, and writes until the others have trimmed the rows that it needs.</summary>
    internal async Task LeaveBehindAsync(int victim, int writer)
    {
        await Silos[victim].KillAsync();
        long last = ReadLog(Silos[victim]).Last;
        // A leader also sends trimmed rows while it has them in memory.
        long uncached = CachedRowBytes + LargeWrite;
        // A silo can still be stopping because of the previous fault.
        await SuperviseUntilAsync(
            "the log is trimmed",
            async () => await TryWriteAsync(writer, LargeWrite) && (uncached -= LargeWrite) < 0
                && Silos.Where((_, silo) => silo != victim).All(silo => ReadLog(silo).First > last + 1),
            staysDown: victim);
    }

    /// <summary>Kills a silo, and destroys its log.</summary>
    internal async Task DamageAsync(int victim)
    {
        // Without this file, damage needs the operator.
        await Wait.UntilAsync(() => MemberFile.Read(Silos[victim].DataDirectory) is not null);
        await Silos[victim].KillAsync();
        _damagedLog = $"damaged before write {_writes}".PadRight(4096);
        File.WriteAllText(Path.Combine(Silos[victim].DataDirectory, LogFile.Name), _damagedLog);
    }

    /// <summary>Checks that a silo has kept its damaged files together, and waits until it votes again.</summary>
    internal async Task VerifyRepairAsync(int victim)
    {
        string kept = Path.Combine(Silos[victim].DataDirectory, DamagedFiles.Name);
        string log = Assert.Single(
            Directory.GetFiles(kept, LogFile.Name, SearchOption.AllDirectories), file => File.ReadAllText(file) == _damagedLog);
        Assert.True(File.Exists(Path.Combine(Path.GetDirectoryName(log)!, CheckpointFile.Name)));
        await Wait.UntilAsync(
            async () => (await Task.WhenAll(Silos.Select(MonitorAsync)))
                .Any(static counts => counts.Contains("ensemble_missing_voters\t0", StringComparison.Ordinal)),
            () => $"the repaired silo does not vote:{cluster.Output}");

        static Task<string> MonitorAsync(SiloProcess silo) => FourLetterWord.AskAsync(silo.ClientEndPoint, "mntr", Wait.Timeout);
    }

    public async ValueTask DisposeAsync()
    {
        await cluster.DisposeAsync();
        Array.ForEach(disks, static disk => disk.Dispose());
    }

    private static (long First, long Last) ReadLog(SiloProcess silo)
    {
        using var log = IStoredLog.Open(silo.DataDirectory, isInUse: true);
        return (log.ReadLastTrimmed().Position + 1, log.ReadTail().Position);
    }

    private async Task<bool> TryAsync(int silo, Func<RawZooKeeperClient, Task<bool>> use)
    {
        try
        {
            await using var client = await RawZooKeeperClient.ConnectAsync(
                Silos[silo].ClientEndPoint, new ConnectParameters { ConnectTimeout = s_attempt });
            return await use(client);
        }
        catch (Exception failure) when (failure is ConnectionLostException or TimeoutException)
        {
            return false;
        }
    }
}
