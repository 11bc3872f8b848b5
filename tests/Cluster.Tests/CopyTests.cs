using Coordination.Cluster.Tests.Ensembles;

namespace Coordination.Cluster.Tests;

/// <summary>Silos on copies of the data, with the name and the secret of the running original.</summary>
[Trait("Length", "release")]
[Trait("Part", "disks")]
public sealed class CopyTests
{
    private const int Sessions = 12;
    private const string Rejection = "which is not in the table of members";

    [Fact]
    public async Task Snapshots_of_running_servers_leave_the_original_unchanged()
    {
        await using var original = await EnsembleCluster.StartAsync(ClusterOptions.LongTimeouts);
        await using var copy = new EnsembleCluster(ClusterOptions.LongTimeouts);
        await ExpectNoHarmAsync(original, async () =>
        {
            TakeSnapshots(original, copy);
            await copy.StartAllAsync();
            return copy.Silos[0];
        });

        await copy.Silos[2].KillAsync();
        string mixed = $"{original.LineOf(0)},{original.LineOf(1)},{copy.LineOf(2)}";
        await using var calling = copy.LaunchWithList(2, mixed);
        // With the longer log, the copy finds the fork itself. Otherwise it names the objection of the original.
        string[] causes = ["has committed other writes than this server", "knows this data folder at another address"];
        await Wait.UntilAsync(() => causes.Any(cause => calling.Output.Contains(cause)), () => calling.Output);
        await original.Silos[0].ExpectFindingAsync("other-ensemble", $"coordination ensemble add {copy.LineOf(2)}");
        await original.HealthyRolesAsync(0);
        Assert.DoesNotContain("damaged", original.Output);
    }

    [Fact]
    public async Task Silo_on_a_promoted_standby_ends_no_session_of_the_original()
    {
        var options = ClusterOptions.Default with { Silos = 2, ForwardsWrites = true };
        await using var original = await PostgresCluster.StartAsync(options);
        PostgresCluster? copy = null;
        try
        {
            await ExpectNoHarmAsync(original, async () =>
            {
                var standby = await PostgresServer.StartStandbyAsync(original.Database);
                copy = await PostgresCluster.StartAsync(options with { Silos = 0 }, standby);
                await standby.PromoteAsync();
                return await copy.AddSiloAsync();
            });
        }
        finally
        {
            await (copy?.DisposeAsync() ?? ValueTask.CompletedTask);
        }
    }

    [Fact]
    public async Task Old_servers_wait_for_their_successor_unless_the_option_is_set()
    {
        await using var old = await EnsembleCluster.StartAsync(ClusterOptions.Default);
        await old.CreateAsync(1, "/old");
        await Task.WhenAll(old.Silos.Select(static silo => silo.KillAsync()));
        var recovery = await EnsembleChecks.RunToolAsync("ensemble", "recover", "--data-dir", old.FolderOf(0), "--wait", "0");
        Assert.Equal(0, recovery.ExitCode);
        await using var successor = old.LaunchWithList(0, old.LineOf(0));
        await successor.WaitUntilStartedAsync();

        var returning = old.Silos.Skip(1).ToList();
        returning.ForEach(static silo => silo.LaunchAgain());
        await Task.WhenAll(returning.Select(static silo => silo.ExpectOutputAsync("keeps its files and serves no clients")));
        await successor.ExpectFindingAsync("other-ensemble", "the ensemble from which this one was recovered");
        foreach (var silo in returning)
        {
            Assert.DoesNotContain(SiloProcess.StartedText, silo.Output);
            await silo.KillAsync();
            silo.Version = SiloVersion.Current.With("--ignore-successor", "true");
            silo.LaunchAgain();
        }
        Assert.Contains("old", await returning[0].ListAsync());
        await returning[0].ExpectFindingAsync("other-ensemble", "an ensemble that was recovered from this one");
        Assert.Contains("zookeeper", await successor.ListAsync());
    }

    // The sessions expire in the copy, since their clients stay with the original.
    private static async Task ExpectNoHarmAsync(ITestCluster original, Func<Task<SiloProcess>> startCopy)
    {
        var clients = new List<RawZooKeeperClient>();
        try
        {
            for (int i = 0; i < Sessions; i++)
            {
                clients.Add(await original.ConnectAsync(i % 2, new() { SessionTimeout = TimeSpan.FromSeconds(20) }));
                Assert.True((await clients[i].CreateAsync($"/lock{i}", [], CreateMode.Ephemeral)).IsOk);
            }
            var copy = await startCopy();
            await Wait.UntilAsync(() => original.Output.Contains(Rejection), () => original.Output);
            await using var reader = await RawZooKeeperClient.ConnectAsync(copy.ClientEndPoint);
            await Wait.UntilAsync(async () => (await reader.GetChildrenAsync("/")).Value.Count == 1, () => copy.Output);
            Assert.Equal(Sessions + 1, (await original.Silos[0].ListAsync()).Count);
            Assert.DoesNotContain("Starting only Orleans again", original.Output);
        }
        finally
        {
            foreach (var client in clients)
                await client.DisposeAsync();
        }
    }

    private static void TakeSnapshots(EnsembleCluster original, EnsembleCluster copy)
    {
        foreach (var (index, silo) in original.Silos.Index())
        {
            silo.Pause();
            // .NET would respect the locks of the paused process.
            ChildProcess.Expect("cp", "-a", silo.DataDirectory, copy.FolderOf(index));
            silo.Continue();
        }
    }
}
