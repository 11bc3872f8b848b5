using System.Diagnostics;
using System.Security.Cryptography;

namespace Coordination.Cluster.Tests.Disks;

/// <summary>A standalone silo or an ensemble with default limits, whose data folders are small volumes in memory.</summary>
internal sealed class SmallDisks(IReadOnlyDictionary<string, string> environment) : IAsyncDisposable
{
    public const int Megabytes = 160;

    private const int Writers = 4;

    private static readonly TimeSpan s_recovery = TimeSpan.FromMinutes(1);

    private readonly TemporaryDirectory _directory = new();
    private readonly List<string> _volumes = [];
    private readonly byte[] _value = RandomNumberGenerator.GetBytes(1_000_000);
    private EnsembleCluster? _ensemble;
    private SiloProcess? _standalone;

    public EnsembleCluster Ensemble => _ensemble!;

    public IReadOnlyList<SiloProcess> Silos => _ensemble?.Silos ?? [_standalone!];

    /// <summary>In an ensemble, only the first <paramref name="smallDisks"/> servers get a small volume.</summary>
    public static async Task<SmallDisks> StartAsync(
        ClusterMode mode, bool hasValueFiles, int smallDisks = 3, IReadOnlyDictionary<string, string>? environment = null)
    {
        var disks = new SmallDisks(environment ?? new Dictionary<string, string>());
        try
        {
            var version = hasValueFiles ? References.Silo : SiloVersion.Current;
            await (mode == ClusterMode.Ensemble ? disks.StartEnsembleAsync(version, smallDisks) : disks.StartSiloAsync(version));
            return disks;
        }
        catch
        {
            await disks.DisposeAsync();
            throw;
        }
    }

    public long AvailableOf(int silo) => new DriveInfo(Silos[silo].DataDirectory).AvailableFreeSpace;

    public async Task<RawZooKeeperClient> ConnectAsync(int silo = 0)
    {
        var client = await RawZooKeeperClient.ConnectAsync(Silos[silo].ClientEndPoint);
        client.KeepAlive(TimeSpan.FromSeconds(1));
        return client;
    }

    /// <summary>Creates znodes of 1 MB, whose names are numbers, until one is rejected.</summary>
    /// <returns>How many were created.</returns>
    public async Task<int> GrowAsync(int first, int count, int silo = 0)
    {
        await using var client = await ConnectAsync(silo);
        return await CountAcceptedAsync(count, async created => (await client.CreateAsync($"/{first + created}", _value)).Error);
    }

    /// <summary>Sets the first znodes of <see cref="GrowAsync"/> in turn, as fast as possible. Each write must succeed.</summary>
    public async Task RewriteAsync(int znodes, int megabytes, int silo = 0)
    {
        await using var client = await ConnectAsync(silo);
        await Parallel.ForAsync(0, megabytes, new ParallelOptions { MaxDegreeOfParallelism = Writers }, async (i, _) =>
            Assert.Equal(ErrorCode.Ok, (await client.SetDataAsync($"/{i % znodes}", _value)).Error));
    }

    /// <summary>Sets one znode again and again, until a write is rejected.</summary>
    /// <returns>How many writes were accepted.</returns>
    public async Task<int> TryRewriteAsync(int znode, int megabytes)
    {
        await using var client = await ConnectAsync();
        return await CountAcceptedAsync(megabytes, async _ => (await client.SetDataAsync($"/{znode}", _value)).Error);
    }

    /// <summary>Like <see cref="RewriteAsync"/>, but a rejected write is repeated for up to a minute.</summary>
    public async Task RewriteWithRetriesAsync(int znodes, int megabytes)
    {
        await using var client = await ConnectAsync();
        for (int i = 0; i < megabytes; i++)
            await Wait.UntilAsync(async () => (await client.SetDataAsync($"/{i % znodes}", _value)).IsOk, s_recovery, Describe);
    }

    /// <summary>Adds another program's file to a volume, which leaves so many bytes free.</summary>
    public string AddBallast(int silo, long leftFree)
    {
        string path = Path.Combine(Silos[silo].DataDirectory, "ballast");
        long length = AvailableOf(silo) - leftFree;
        File.OpenHandle(path, FileMode.CreateNew, FileAccess.Write, preallocationSize: length).Dispose();
        return path;
    }

    public async Task KillAllAsync() => await Task.WhenAll(Silos.Select(static silo => silo.KillAsync()));

    public async Task StartAllAgainAsync() => await Task.WhenAll(Silos.Select(static silo => silo.StartAgainAsync()));

    /// <summary>Waits for at most a minute until the first silo accepts a create.</summary>
    public Task AwaitGrowthAsync(int name) =>
        Wait.UntilAsync(async () => await GrowAsync(name, count: 1) == 1, s_recovery, Describe);

    public void AssertAllRun() => Assert.All(Silos, static silo => Assert.False(silo.HasExited, silo.Output));

    public async ValueTask DisposeAsync()
    {
        foreach (string volume in _volumes)
            await RunAsync("umount", "--lazy", volume);
        await (_ensemble?.DisposeAsync() ?? _standalone?.DisposeAsync() ?? ValueTask.CompletedTask);
        _directory.Dispose();
    }

    private static async Task<int> CountAcceptedAsync(int count, Func<int, Task<ErrorCode>> write)
    {
        for (int accepted = 0; accepted < count; accepted++)
        {
            var error = await write(accepted);
            if (error == ErrorCode.SystemError)
                return accepted;
            Assert.Equal(ErrorCode.Ok, error);
        }
        return count;
    }

    private static Task RunAsync(string program, params string[] arguments) =>
        ClientProgram.RunAsync(new ProcessStartInfo(program, arguments), "mount", Wait.Timeout);

    private string Describe() => string.Join('\n', Silos.Select(static silo => silo.Output));

    private async Task StartSiloAsync(SiloVersion version)
    {
        string folder = await MountAsync(_directory.Combine("data"));
        _standalone = await SiloProcess.StartAsync(
            new SiloOptions { Version = version, DataDirectory = folder, Environment = environment });
    }

    private async Task StartEnsembleAsync(SiloVersion version, int smallDisks)
    {
        _ensemble = new EnsembleCluster(ClusterOptions.LongTimeouts with { Version = version, Environment = _ => environment });
        for (int silo = 0; silo < smallDisks; silo++)
            await MountAsync(_ensemble.FolderOf(silo));
        await _ensemble.StartAllAsync();
        await _ensemble.WaitUntilForwardingAsync();
    }

    private async Task<string> MountAsync(string folder)
    {
        await RunAsync("mount", "-t", "tmpfs", "-o", $"size={Megabytes}m", "none", Directory.CreateDirectory(folder).FullName);
        _volumes.Add(folder);
        return folder;
    }
}
