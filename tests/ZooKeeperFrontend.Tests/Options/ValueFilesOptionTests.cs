namespace Coordination.ZooKeeperFrontend.Tests.Options;

[Trait("Length", "long")]
public sealed class ValueFilesOptionTests
{
    private const string Report = "needs no value files";

    [SiloFact(Timeout = 180_000)]
    public async Task Silo_with_a_database_warns_and_serves()
    {
        await using var database = await PostgresServer.StartAsync();
        await using var silo = await SiloProcess.StartAsync(
            new SiloOptions { Arguments = ["--database", database.ConnectionString, "--value-files", "true"] });

        await silo.ExpectOutputAsync("Ignoring --value-files");
        await using var client = await RawZooKeeperClient.ConnectAsync(silo.ClientEndPoint);
        Assert.True((await client.CreateAsync("/large", new byte[900_000])).IsOk);
    }

    [SiloFact(Timeout = 180_000)]
    public async Task Silo_uses_value_files_only_with_the_option()
    {
        // Large enough for a value file on any disk.
        byte[] data = new byte[2 << 20];
        await using var silo = await SiloProcess.StartAsync(new SiloOptions { Arguments = ["--jute-max-buffer", "4000000"] });
        await CreateAsync("plain", 3);
        Assert.DoesNotContain(Report, silo.Output);
        Assert.Empty(Files());

        await RestartAsync("--value-files", "true");
        await CreateAsync("referenced", 3);
        Assert.NotEmpty(Files());

        await RestartAsync();
        await silo.ExpectOutputAsync(Report);
        Assert.Empty(Files());

        await RestartAsync("--value-files", "false");
        await silo.ExpectOutputAsync(Report);
        await using var reader = await RawZooKeeperClient.ConnectAsync(silo.ClientEndPoint);
        Assert.True((await reader.CreateAsync("/referenced-2/child", null)).IsOk);

        string[] Files() => Directory.GetFiles(silo.DataDirectory, "log.db-values-*");

        async Task CreateAsync(string name, int count)
        {
            await using var client = await RawZooKeeperClient.ConnectAsync(silo.ClientEndPoint);
            for (int i = 0; i < count; i++)
                Assert.True((await client.CreateAsync($"/{name}-{i}", data)).IsOk);
        }

        async Task RestartAsync(params string[] arguments)
        {
            await silo.KillAsync();
            silo.Version = SiloVersion.Current.With(arguments);
            await silo.StartAgainAsync();
        }
    }
}
