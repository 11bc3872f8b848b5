using System.Net;
using System.Text.Json.Nodes;
using Coordination.Client;

namespace Coordination.Compatibility.Tests.Released;

/// <summary>The jobs, dead letters, subscribers and restrictions that Compatibility.Recorder has left with a release.</summary>
/// <remarks>Each test checks all of them on one silo, because its start takes longer than the checks.</remarks>
[Trait("Length", "long")]
public sealed class OperatedDataTests
{
    [Theory]
    [InlineData("ad3b60ab", true)]
    [InlineData("ad3b60ab", false)]
    [InlineData("d4f0b3ed", true)]
    [InlineData("d4f0b3ed", false)]
    public async Task Database_of_forwarding_silos_continues(string release, bool forwards)
    {
        await using var database = await PostgresServer.StartAsync();
        await using (var dump = ReleasedContents.OpenFile($"{release}/operated-database.sql.gz"))
            await database.RunScriptAsync(dump);
        await CheckAsync(
            release, ReleasedContents.Read($"{release}/operated-database.json.gz"),
            new SiloOptions { Arguments = ["--database", database.ConnectionString, "--forward-writes", $"{forwards}"] }, forwards);
    }

    [Theory]
    [InlineData("ad3b60ab")]
    [InlineData("d4f0b3ed")]
    public async Task Folder_of_an_ensemble_continues(string release)
    {
        using var folder = new TemporaryDirectory();
        await ReleasedContents.ExtractAsync($"{release}/operated-ensemble.tgz", folder);
        // The folder contains this address.
        await CheckAsync(
            release, ReleasedContents.Read($"{release}/operated-ensemble.json.gz"),
            new SiloOptions { DataDirectory = folder.Path, Arguments = ["--ensemble", "1=127.0.0.1:24874", "--server-id", "1"] },
            usesLogGrain: false);
    }

    private static async Task CheckAsync(string release, ReleasedContents contents, SiloOptions store, bool usesLogGrain)
    {
        // Restrictions and retries depend on the date, so the clocks of silo and client show a time soon after the recording.
        var recorded = DateTimeOffset.FromUnixTimeMilliseconds(contents.Znodes.Values.Max(static znode => znode.Stat.Mtime));
        using var clock = new WallClock { Offset = recorded.AddMinutes(5) - DateTimeOffset.UtcNow };
        await using var silo = await StartAsync(store, clock);
        await using var session = await RawZooKeeperClient.ConnectAsync(
            silo.ClientEndPoint, new ConnectParameters { SessionId = contents.SessionId, Password = contents.Password });
        session.KeepAlive(TimeSpan.FromSeconds(1));
        await contents.ExpectAsync(silo);
        await ExpectRestrictionsAsync(silo);
        await ExpectSubscribersAsync(silo);
        // A silo that is alone has no term.
        await using var second = usesLogGrain ? await StartAsync(store, clock) : null;
        if (second is not null)
            await LogGrainTerms.FindWriterAsync([silo, second]);

        await using var client = await Wait.ForAsync(CoordinationClient.ConnectAsync(new CoordinationClientOptions
        {
            ConnectionString = silo.HostAndPort,
            SessionTimeout = TimeSpan.FromSeconds(40),
            TimeProvider = new ShiftedTime(clock.Offset),
        }));
        await OperatedRecipes.ExpectPausedJobAsync(client);
        await OperatedRecipes.ExpectDependentJobsAsync(client);
        await OperatedRecipes.ExpectDeadLettersAsync(client);
        // 0.3.0 has neither.
        if (release == "ad3b60ab")
            return;
        await OperatedRecipes.ExpectRecordsOfTicksAsync(client);
        await OperatedInvoices.ExpectAsync(client);
    }

    // Without the long interval, the silo could remove the recipes' empty containers before the comparison.
    private static Task<SiloProcess> StartAsync(SiloOptions store, WallClock clock) => SiloProcess.StartAsync(store with
    {
        Environment = clock.Environment,
        Arguments =
        [
            .. store.Arguments, "--silo-address", "127.0.0.1", "--silo-port", $"{FreePort.Take()}",
            "--gateway-port", $"{FreePort.Take()}", "--silo-lease", "20000", "--container-check-interval", "3600000",
        ],
    });

    private static async Task ExpectRestrictionsAsync(SiloProcess silo)
    {
        var list = await ToolRun.RunAsync(silo.HostAndPort, "restrict", "-o", "json");
        Assert.True(list.ExitCode == 0, list.Error);
        Assert.Equal(
            ["ip:127.0.0.7 blocked", "sasl:billing 100"],
            JsonNode.Parse(list.Text)!.AsArray().Select(static one => $"{one!["client"]} {one["rate"] ?? "blocked"}"));
        await using var blocked = await RawZooKeeperClient.ConnectAsync(
            silo.ClientEndPoint, new ConnectParameters { LocalAddress = IPAddress.Parse("127.0.0.7") });
        await Assert.ThrowsAsync<ConnectionLostException>(() => blocked.ExistsAsync("/"));
    }

    // Their client is gone, but the grain of each sets a watch. The plain one counts twice, for data and for children.
    // UpgradeTests checks the delivery to a live client.
    private static Task ExpectSubscribersAsync(SiloProcess silo) => Wait.UntilAsync(
        async () => (await FourLetterWord.AskAsync(silo.ClientEndPoint, "mntr", Wait.Timeout)).Contains("zk_watch_count\t3\n"),
        () => $"the silo has not restored both subscribers:\n{silo.Output}");

    private sealed class ShiftedTime(TimeSpan offset) : TimeProvider
    {
        public override DateTimeOffset GetUtcNow() => base.GetUtcNow() + offset;
    }
}
