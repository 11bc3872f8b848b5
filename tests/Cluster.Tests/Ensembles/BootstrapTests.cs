namespace Coordination.Cluster.Tests.Ensembles;

/// <summary>The first start of an ensemble with fewer than three voters.</summary>
[Trait("Length", "long")]
public sealed class BootstrapTests
{
    private static readonly TimeSpan s_electionTimeout = TimeSpan.FromMilliseconds(400);

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task Empty_folder_bootstraps_only_with_a_permit(int voters)
    {
        await using var ensemble = new EnsembleCluster(new ClusterOptions { Silos = voters, ElectionTimeout = s_electionTimeout });
        string servers = string.Join(',', Enumerable.Range(0, voters).Select(ensemble.LineOf));
        await using var first = ensemble.LaunchWithList(0, servers);
        await using var second = voters > 1 ? ensemble.LaunchWithList(1, servers) : null;
        await first.ExpectOutputAsync("create an empty file with the name founding");
        if (second is not null)
            await second.ExpectOutputAsync("the voter with the lowest id needs an empty file");
        // A server without other voters listens for eight election timeouts before it may bootstrap.
        await Task.Delay(20 * s_electionTimeout);
        string permit = Path.Combine(ensemble.FolderOf(0), "founding");
        await File.WriteAllTextAsync(permit, "");
        await RestartAsync(first, "--no-founding", "true");
        await first.ExpectOutputAsync("--no-founding forbids");

        await RestartAsync(first);
        await first.WaitUntilReadyAsync();
        Assert.False(File.Exists(permit));
        await using (var client = await RawZooKeeperClient.ConnectAsync(first.ClientEndPoint))
            Assert.True((await client.CreateAsync("/kept", [])).IsOk);

        await RestartAsync(first, "--no-founding", "false");
        await first.WaitUntilReadyAsync();
        Assert.Contains("kept", await first.ListAsync());
        await first.ExpectFindingAsync("bootstrap-allowed", "still has --no-founding false");
    }

    private static async Task RestartAsync(SiloProcess silo, params string[] arguments)
    {
        await silo.KillAsync();
        silo.Version = SiloVersion.Current.With(arguments);
        silo.LaunchAgain();
    }
}
