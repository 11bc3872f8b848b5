using System.Text.Json.Nodes;
using Coordination.Cluster.Tests.Clustering;
using Coordination.Cluster.Tests.Ensembles;
using Coordination.Grains;
using Orleans.Hosting;
using Orleans.Runtime;
using static Coordination.Testing.LogGrainTerms;

namespace Coordination.Cluster.Tests;

/// <summary>Silos on PostgreSQL forward their writes to the log grain.</summary>
[Trait("Length", "long")]
public sealed class LogGrainTests
{
    private static readonly ClusterOptions s_options = ClusterOptions.LongTimeouts with { ForwardsWrites = true };

    public enum Ending
    {
        Kill,
        Stop,
        Pause,
    }

    [Theory]
    [InlineData(Ending.Kill)]
    [InlineData(Ending.Stop)]
    [InlineData(Ending.Pause)]
    public async Task Clients_of_other_silos_notice_no_end_of_the_writer(Ending ending)
    {
        await using var cluster = await PostgresCluster.StartAsync(s_options with { FlushDelay = TimeSpan.FromMilliseconds(4) });
        int writer = await FindWriterAsync(cluster);
        await using var first = await cluster.ConnectAsync((writer + 1) % 3);
        await using var second = await cluster.ConnectAsync((writer + 2) % 3);
        int[] versions = [0, 0];
        using var stopping = new CancellationTokenSource();
        var writing = Task.WhenAll(
            ForwardingTests.WriteAsync(first, "/first", version => versions[0] = version, stopping.Token),
            ForwardingTests.WriteAsync(second, "/second", version => versions[1] = version, stopping.Token));
        await WaitForWritesAsync();
        var silo = cluster.Silos[writer];
        if (ending == Ending.Pause)
            silo.Pause();
        else
            await (ending == Ending.Kill ? silo.KillAsync() : silo.TerminateAsync(Wait.Timeout));
        await WaitForWritesAsync();
        Assert.Contains(TakesTurns, cluster.Silos[(writer + 1) % 3].Output, StringComparison.Ordinal);

        if (ending == Ending.Pause)
            silo.Continue();
        else
            await silo.StartAgainAsync();
        await FindWriterAsync(cluster);
        await WaitForWritesAsync();
        await stopping.CancelAsync();
        await writing;

        Task WaitForWritesAsync()
        {
            int target = versions.Max() + 200;
            return Wait.UntilAsync(() => writing.IsCompleted || versions.Min() > target, () => cluster.Output);
        }
    }

    [Fact]
    public async Task Silos_take_turns_while_one_of_them_does_not_forward()
    {
        await using var cluster = await PostgresCluster.StartAsync(
            ClusterOptions.LongTimeouts with { Arguments = static silo => ["--forward-writes", silo < 3 ? "true" : "false"] });
        await FindWriterAsync(cluster);
        var added = await cluster.AddSiloAsync();
        await Wait.UntilAsync(() => cluster.Silos.Take(3).All(static silo => StateOf(silo) == TakesTurns), () => cluster.Output);
        await using var client = await cluster.ConnectAsync(3);
        Assert.True((await client.CreateAsync("/in-turns", null)).IsOk);
        client.KeepAlive(TimeSpan.FromSeconds(2));
        await Wait.UntilAsync(
            async () => await DiagnoseAsync(cluster) is var text && text.Contains("taking-turns")
                && text.Contains($"the silo {added.HostAndPort} does not call the log grain"),
            () => cluster.Output);
        Assert.Contains("Silos take turns: --forward-writes is false.", await ReadStatusAsync(added));
        Assert.Contains($"Silos take turns: the silo {added.HostAndPort} does not call", await ReadStatusAsync([.. cluster.Silos]));
        await added.TerminateAsync(Wait.Timeout);
        int writer = await FindWriterAsync(cluster);
        Assert.DoesNotContain("taking-turns", await DiagnoseAsync(cluster));
        var status = await ToolRun.RunAsync(cluster.Silos[(writer + 1) % 3].HostAndPort, "status", "-o", "json");
        Assert.Equal(cluster.Silos[writer].HostAndPort, (string?)JsonNode.Parse(status.Text)!["logGrain"]!["silo"]);
        Assert.Contains($"The log grain writes on {cluster.Silos[writer].HostAndPort}.", await ReadStatusAsync(cluster.Silos[0]));
    }

    [Fact]
    public async Task Lone_writer_appends_itself_until_another_silo_writes()
    {
        await using var cluster = await PostgresCluster.StartAsync(s_options with { Silos = 2 });
        int writer = await FindWriterAsync(cluster);
        await using var other = await cluster.ConnectAsync(writer);
        other.KeepAlive(TimeSpan.FromSeconds(1));
        await using var lone = await cluster.ConnectAsync(1 - writer);
        await lone.CreateAsync("/value", null);
        int version = 0;

        await Wait.UntilAsync(
            async () =>
            {
                for (int i = 0; i < 50; i++)
                    await SetAsync(lone);
                return cluster.Silos.All(static silo => StateOf(silo) == TakesTurns);
            },
            () => cluster.Output);
        // Longer than the pause after a failed term.
        for (var pause = Task.Delay(TimeSpan.FromSeconds(2)); !pause.IsCompleted;)
            await SetAsync(lone);
        // This opens and closes a session on the lone writer.
        await cluster.Silos[1 - writer].WaitUntilReadyAsync();
        for (int i = 0; i < 100; i++)
            await SetAsync(lone);
        Assert.All(cluster.Silos, static silo => Assert.Equal(TakesTurns, StateOf(silo)));
        Assert.Contains("only one silo has writes", await DiagnoseAsync(cluster));

        await Wait.UntilAsync(
            async () =>
            {
                await SetAsync(other);
                await SetAsync(lone);
                return WriterOf(cluster.Silos) is not null;
            },
            () => cluster.Output);

        async Task SetAsync(RawZooKeeperClient client)
        {
            Assert.True((await client.SetDataAsync("/value", null, version)).IsOk);
            version++;
        }
    }

    [Fact]
    public async Task Log_grain_avoids_observers_and_the_sequencer_follows_it()
    {
        await using var cluster = await PostgresCluster.StartAsync(s_options with
        {
            Arguments = static silo => ["--peer-type", silo < 2 ? "observer" : "participant"],
            // Orleans prefers the silo with the most free memory.
            Environment = static silo => new Dictionary<string, string>
            {
                ["DOTNET_GCHeapHardLimit"] = $"0x{(silo < 2 ? 8L << 30 : 256 << 20):x}",
            },
        });
        Assert.Equal(2, await FindWriterAsync(cluster));
        // The management grain answers from its gateway's cache, which only calls through that gateway correct after a move.
        await using var client = await OrleansClient.ConnectAsync(
            cluster.Options.Name, builder => builder.UseStaticClustering(cluster.Gateways.First()));
        var management = client.Grains.GetGrain<IManagementGrain>(0);
        var writer = await management.GetActivationAddress(client.Grains.GetGrain<ILogGrain>(0));
        // With several keys, Orleans is unlikely to place all of them there by chance.
        var sequencers = Enumerable.Range(0, 20).Select(key => client.Grains.GetGrain<ISequencerGrain>(key)).ToList();
        long next = 0;
        await Wait.UntilAsync(
            async () =>
            {
                foreach (var sequencer in sequencers)
                    Assert.Equal(next++, (await sequencer.TakeAsync("runs", 1)).First);
                return (await Task.WhenAll(sequencers.Select(async one => await management.GetActivationAddress(one))))
                    .All(writer!.Equals);
            },
            () => cluster.Output);
    }

    [Fact]
    public async Task Observers_alone_take_turns_and_say_why()
    {
        await using var cluster = await PostgresCluster.StartAsync(
            ClusterOptions.LongTimeouts with { Arguments = static _ => ["--forward-writes", "true", "--peer-type", "observer"] });
        await Wait.UntilAsync(async () => (await DiagnoseAsync(cluster)).Contains("all silos are observers"), () => cluster.Output);
    }

    private static async Task<string> ReadStatusAsync(params SiloProcess[] silos) =>
        (await ToolRun.RunAsync(string.Join(',', silos.Select(static silo => silo.HostAndPort)), "status")).Error;

    private static async Task<string> DiagnoseAsync(PostgresCluster cluster) => string.Concat(await Task.WhenAll(
        cluster.EndPoints.Take(3).Select(static silo => FourLetterWord.AskAsync(silo, "diag", Wait.Timeout))));

    private static Task<int> FindWriterAsync(ITestCluster cluster) => LogGrainTerms.FindWriterAsync([.. cluster.Silos.Take(3)]);
}
