using System.Diagnostics;
using System.Security.Cryptography;

namespace Coordination.Cluster.Tests.Disks;

/// <summary>A standalone silo or an ensemble with default limits, whose data folders are small volumes.</summary>
internal sealed class SmallDisks(IReadOnlyDictionary<string, string> environment, string fileSystem) : IAsyncDisposable
{
    public const int Megabytes = 160;

    private const int Writers = 4;
    // Other file systems than tmpfs need room for their own data.
    private const int MegabytesOfImage = 400;

    private static readonly TimeSpan s_recovery = TimeSpan.FromMinutes(1);

    private readonly TemporaryDirectory _directory = new();
    private readonly List<string> _volumes = [];
    private readonly byte[] _value = RandomNumberGenerator.GetBytes(1_000_000);
    private string[] _arguments = [];
    private EnsembleCluster? _ensemble;
    private SiloProcess? _standalone;

    public EnsembleCluster Ensemble => _ensemble!;

    public IReadOnlyList<SiloProcess> Silos => _ensemble?.Silos ?? [_standalone!];

    /// <summary>In an ensemble, only the first <paramref name="smallDisks"/> servers get a small volume.</summary>
    /// <remarks><paramref name="arguments"/> receives a temporary folder on a large volume.</remarks>
    public static async Task<SmallDisks> StartAsync(
        ClusterMode mode, int smallDisks = 3, IReadOnlyDictionary<string, string>? environment = null,
        string fileSystem = "tmpfs", Func<string, string[]>? arguments = null, SiloVersion? version = null)
    {
        var disks = new SmallDisks(environment ?? new Dictionary<string, string>(), fileSystem);
        disks._arguments = arguments?.Invoke(disks._directory.Path) ?? [];
        try
        {
            version ??= SiloVersion.Current;
            await (mode == ClusterMode.Ensemble ? disks.StartEnsembleAsync(version, smallDisks) : disks.StartSiloAsync(version));
            return disks;
        }
        catch
        {
            await disks.DisposeAsync();
            throw;
        }
    }

    public string PathOf(string name) => _directory.Combine(name);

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
        string path = Path.Combine(Silos[silo].DataDirectory, $"ballast-{Guid.NewGuid():n}");
        long length = AvailableOf(silo) - leftFree;
        File.OpenHandle(path, FileMode.CreateNew, FileAccess.Write, preallocationSize: length).Dispose();
        return path;
    }

    /// <summary>Lets another program take each free byte of all volumes, and then delete its files.</summary>
    /// <param name="duration">How long it continues after all silos have reported a full disk.</param>
    public async Task FloodAsync(TimeSpan duration)
    {
        await Wait.UntilAsync(
            async () =>
            {
                await FillAsync();
                return Silos.All(static silo => silo.Output.Contains("Full disk", StringComparison.Ordinal));
            },
            Describe);
        for (var elapsed = Stopwatch.StartNew(); elapsed.Elapsed < duration; await Task.Delay(200))
            await FillAsync();
        foreach (string volume in _volumes)
            File.Delete(Path.Combine(volume, "flood"));

        // After the sync, the next change of a mapped page needs space on btrfs.
        Task FillAsync() => Task.WhenAll(_volumes.Select(static volume =>
            RunAsync("sh", "-c", "cat /dev/zero >>\"$0/flood\" 2>/dev/null; sync -f \"$0\"; true", volume)));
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

    public static Task RunAsync(string program, params string[] arguments) =>
        ClientProgram.RunAsync(new ProcessStartInfo(program, arguments), "mount", Wait.Timeout);

    public string Describe() => string.Join('\n', Silos.Select(static silo => silo.Output));

    private async Task StartSiloAsync(SiloVersion version)
    {
        string folder = await MountAsync(_directory.Combine("data"));
        _standalone = await SiloProcess.StartAsync(
            new SiloOptions { Version = version, DataDirectory = folder, Environment = environment, Arguments = _arguments });
    }

    private async Task StartEnsembleAsync(SiloVersion version, int smallDisks)
    {
        _ensemble = new EnsembleCluster(
            ClusterOptions.LongTimeouts with { Version = version, Environment = _ => environment, Arguments = _ => _arguments });
        for (int silo = 0; silo < smallDisks; silo++)
            await MountAsync(_ensemble.FolderOf(silo));
        await _ensemble.StartAllAsync();
    }

    private async Task<string> MountAsync(string folder)
    {
        Directory.CreateDirectory(folder);
        if (fileSystem == "tmpfs")
        {
            await RunAsync("mount", "-t", "tmpfs", "-o", $"size={Megabytes}m", "none", folder);
        }
        else
        {
            string image = PathOf($"{_volumes.Count}.img");
            await RunAsync("truncate", "-s", $"{MegabytesOfImage}M", image);
            await RunAsync($"mkfs.{fileSystem}", "-q", image);
            await RunAsync("mount", "-o", "loop", image, folder);
        }
        _volumes.Add(folder);
        return folder;
    }
}
