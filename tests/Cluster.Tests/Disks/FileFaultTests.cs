using static Coordination.Testing.FileCalls;

namespace Coordination.Cluster.Tests.Disks;

/// <summary>The files of a data folder, with each kind of failing call, briefly and until the fault is healed, on one server and on
/// all. No acknowledged write is lost, and the service returns with nothing but restarts.</summary>
/// <remarks><see cref="FollowerFaultTests"/> and <see cref="OutputFaultTests"/> have the other files.</remarks>
[Trait("Length", "release")]
[Trait("Part", "disks")]
public sealed class FileFaultTests(ITestOutputHelper output)
{
    private const string NewFiles = "*/@(log|checkpoint).db.new*";
    private const string Member = "*/member*";
    private const string Folder = "*/data+([0-9])";
    private const string Transferred = "*/transfer-*";
    // More than the repairs whose files a folder keeps.
    private const int FailingRepairs = 4;

    private static readonly (string Pattern, FileCalls Calls, Occasion When)[] s_filesOfAllSilos =
    [
        (FaultInjection.Log, Write | Flush, Occasion.Writes),
        (FaultInjection.Checkpoint, Write | Flush, Occasion.Writes),
        (FaultInjection.Log, Read, Occasion.Restart),
        (FaultInjection.Checkpoint, Read, Occasion.Restart),
        (NewFiles, Read | Write | Flush | Rename, Occasion.FirstStart),
    ];

    private static readonly (string Pattern, FileCalls Calls, Occasion When)[] s_filesOfEnsembles =
    [
        (Member, Read, Occasion.Restart),
        (Member, Write | Flush | Rename, Occasion.FirstStart),
        (Folder, Flush, Occasion.FirstStart),
        (Transferred, Read | Write | Flush | Rename, Occasion.Transfer),
        ("*/accepted/*", Rename, Occasion.Transfer),
        ("*/damaged/*", Flush | Rename, Occasion.Repair),
        ("*/predecessors", Read, Occasion.Recovery),
    ];

    /// <summary>When a server makes the call.</summary>
    private enum Occasion
    {
        Writes,
        Restart,
        FirstStart,
        Transfer,
        Repair,
        Recovery,
    }

    [SiloTheory]
    [InlineData(ClusterMode.Standalone)]
    [InlineData(ClusterMode.Ensemble)]
    public async Task Service_returns_with_all_writes_after_a_file_fails(ClusterMode mode)
    {
        output.WriteLine($"COORDINATION_CLUSTER_SEED={ClusterSettings.Seed}");
        bool isEnsemble = mode == ClusterMode.Ensemble;
        Row[] rows =
        [
            .. from file in s_filesOfAllSilos.Concat(isEnsemble ? s_filesOfEnsembles : [])
            from call in Enum.GetValues<FileCalls>()
            where file.Calls.HasFlag(call)
            from isLasting in (bool[])[false, true]
            from isOnAll in isEnsemble ? [false, true] : (bool[])[true]
            // Damage on all servers needs the operator, and only one folder is recovered.
            where !(isOnAll && file.When is Occasion.Repair or Occasion.Recovery)
            select new Row(file.Pattern, call, file.When, isLasting, isOnAll),
        ];
        var random = new Random(ClusterSettings.Seed);
        random.Shuffle(rows);
        await using var service = await SupervisedService.StartAsync(mode);
        foreach (var row in rows.Take(ClusterSettings.FileFaults))
        {
            int victim = random.Next(service.Silos.Count);
            output.WriteLine($"{DateTime.UtcNow:T} {row}, silo {victim}");
            await RunAsync(service, row, victim);
        }
    }

    [SiloFact]
    public async Task Silo_continues_if_the_copy_for_shrinking_fails()
    {
        const string copy = "shrinking.tmp*";
        using var disk = new FaultInjection();
        await using var silo = await SiloProcess.StartAsync(new SiloOptions { Environment = disk.Environment });
        string checkpoint = Path.Combine(silo.DataDirectory, "checkpoint.db");
        disk.Fail(Write, $"*/{copy}");
        await using (var leaking = await RawZooKeeperClient.ConnectAsync(silo.ClientEndPoint))
        {
            leaking.KeepAlive(TimeSpan.FromSeconds(1));
            for (int i = 0; i < 100; i++)
                await leaking.CreateAsync($"/{i}", new byte[500_000]);
            await Wait.UntilAsync(() => new FileInfo(checkpoint).Length > 20 << 20);
            for (int i = 0; i < 100; i++)
                await leaking.DeleteAsync($"/{i}");
        }
        await WriteAfterFailureAsync("/first");
        // Without a restart, the next attempt is ten minutes later.
        await silo.KillAsync();
        disk.Fail(Read, $"*/{copy}");
        await silo.StartAgainAsync();
        await WriteAfterFailureAsync("/first/second");

        await silo.KillAsync();
        disk.Heal();
        await silo.StartAgainAsync();
        await Wait.UntilAsync(() => new FileInfo(checkpoint).Length < 1 << 20);
        await using var reader = await RawZooKeeperClient.ConnectAsync(silo.ClientEndPoint);
        Assert.True((await reader.ExistsAsync("/first/second")).IsOk);

        async Task WriteAfterFailureAsync(string path)
        {
            await silo.ExpectOutputAsync("Cannot return the unused space");
            Assert.Empty(Directory.GetFiles(silo.DataDirectory, copy));
            await using var client = await RawZooKeeperClient.ConnectAsync(silo.ClientEndPoint);
            Assert.True((await client.CreateAsync(path, null)).IsOk);
        }
    }

    [SiloFact]
    public async Task Silo_continues_if_the_margin_file_or_the_probe_fails()
    {
        using var disk = new FaultInjection();
        await using var silo = await SiloProcess.StartAsync(new SiloOptions { Environment = disk.Environment });
        await using var client = await RawZooKeeperClient.ConnectAsync(silo.ClientEndPoint);
        client.KeepAlive(TimeSpan.FromSeconds(1));
        // A margin file without room causes a probe.
        disk.FillDiskOf("*/@(margin|probe).tmp");
        for (int i = 0; i < 20 && (await client.CreateAsync($"/{i}", new byte[500_000])).IsOk; i++)
            Assert.False(silo.HasExited);
        await Wait.UntilAsync(() => disk.FailedCalls.Any(static call => call.EndsWith("probe.tmp", StringComparison.Ordinal)));
        disk.Fail(Write | Flush, "*/@(margin|probe).tmp");
        await Wait.UntilAsync(() => disk.Hits > 0);
        Assert.True((await client.SetDataAsync("/0", [1])).IsOk);

        disk.Heal();

        await Wait.UntilAsync(async () => (await client.CreateAsync("/after", [1])).IsOk);
    }

    private static async Task RunAsync(SupervisedService service, Row row, int victim)
    {
        int[] all = [.. Enumerable.Range(0, service.Silos.Count)];
        int[] failing = row.IsOnAll ? all : [victim];
        int other = (victim + 1) % all.Length;
        await PrepareAsync(service, row.When, failing, victim, other);
        foreach (int silo in failing)
            service.Disks[silo].Fail(row.Call, row.Pattern, row.IsLasting ? FaultInjection.All : FaultInjection.Once(row.Call));

        // A transfer involves two servers, and fails at the first of them. Without a majority, a third server gets no write.
        int needed = row.When is Occasion.Transfer or Occasion.Writes ? 1 : failing.Length;
        await service.SuperviseUntilAsync("the call fails", async () =>
        {
            if (row.When == Occasion.Writes)
                await service.TryWriteAsync(other, SupervisedService.LargeWrite);
            return failing.Count(silo => service.Disks[silo].Hits > 0) >= needed;
        });
        if (row is { IsLasting: true, When: Occasion.Repair, Call: Rename })
        {
            await service.SuperviseUntilAsync(
                "several starts fail",
                () => Task.FromResult(service.Disks[victim].Hits >= FailingRepairs * FaultInjection.Once(Rename)));
        }
        if (row is { IsLasting: true, IsOnAll: false, When: not (Occasion.FirstStart or Occasion.Recovery) })
            await service.SuperviseUntilAsync("the majority serves during the fault", () => service.TryWriteAsync(other));
        if (row is { IsLasting: true, IsOnAll: true, Pattern: FaultInjection.Log, When: Occasion.Writes })
            Assert.False(await service.TryWriteAsync(other), "a write was acknowledged although no log can store it");

        foreach (int silo in failing)
            service.Disks[silo].Heal();
        await service.VerifyAsync();
        Assert.All(service.Silos, static silo => Assert.DoesNotMatch("Found damaged data.*cannot be copied", silo.Output));
        if (row.When == Occasion.Repair)
            await service.VerifyRepairAsync(victim);
    }

    // The supervisor starts the silos that are killed here.
    private static async Task PrepareAsync(SupervisedService service, Occasion occasion, int[] failing, int victim, int other)
    {
        switch (occasion)
        {
            case Occasion.Restart:
                await Task.WhenAll(failing.Select(silo => service.Silos[silo].KillAsync()));
                break;
            case Occasion.FirstStart:
                await service.EraseAsync();
                break;
            case Occasion.Transfer:
                await service.LeaveBehindAsync(victim, other);
                break;
            case Occasion.Repair:
                await service.DamageAsync(victim);
                break;
            case Occasion.Recovery:
                await service.RecoverAsync(victim);
                break;
        }
    }

    private sealed record Row(string Pattern, FileCalls Call, Occasion When, bool IsLasting, bool IsOnAll);
}
