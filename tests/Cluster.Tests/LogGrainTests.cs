using Coordination.Cluster.Tests.Ensembles;

namespace Coordination.Cluster.Tests;

/// <summary>Silos on PostgreSQL forward their writes to the log grain.</summary>
[Trait("Length", "long")]
public sealed class LogGrainTests
{
    private const string Writes = "Forwarding writes to the log grain on this silo";
    private const string Forwards = "Forwarding writes to the log grain on another silo";
    private const string TakesTurns = "Taking turns with the other silos";

    private static readonly ClusterOptions s_options = ClusterOptions.LongTimeouts with
    {
        Arguments = static _ => ["--forward-writes", "true"],
    };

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
            s_options with { Arguments = static silo => ["--forward-writes", silo < 3 ? "true" : "false"] });
        await FindWriterAsync(cluster);
        var added = await cluster.AddSiloAsync();
        await Wait.UntilAsync(() => cluster.Silos.Take(3).All(static silo => StateOf(silo) == TakesTurns), () => cluster.Output);
        await using var client = await cluster.ConnectAsync(3);
        Assert.True((await client.CreateAsync("/in-turns", null)).IsOk);
        await added.TerminateAsync(Wait.Timeout);
        await FindWriterAsync(cluster);
    }

    private static string? StateOf(SiloProcess silo) => new[] { Writes, Forwards, TakesTurns }
        .Select(state => (State: state, At: silo.Output.LastIndexOf(state, StringComparison.Ordinal)))
        .Where(static found => found.At >= 0).OrderBy(static found => found.At).LastOrDefault().State;

    // A term begins after a write.
    private static async Task<int> FindWriterAsync(PostgresCluster cluster)
    {
        await using var client = await cluster.ConnectAsync(0);
        List<string?> states = [];
        await Wait.UntilAsync(
            async () =>
            {
                Assert.True((await client.SetDataAsync("/", null)).IsOk);
                states = [.. cluster.Silos.Take(3).Select(StateOf)];
                return states.Contains(Writes) && states.Count(static state => state == Forwards) == 2;
            },
            () => cluster.Output);
        return states.IndexOf(Writes);
    }
}
