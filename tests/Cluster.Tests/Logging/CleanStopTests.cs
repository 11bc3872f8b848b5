using System.Text.RegularExpressions;
using Coordination.Cluster.Tests.Ensembles;
using Coordination.Cluster.Tests.Load;

namespace Coordination.Cluster.Tests.Logging;

/// <summary>What silos and Orleans clients log when one of them leaves.</summary>
[Trait("Length", "long")]
public sealed partial class CleanStopTests
{
    private static readonly ClusterOptions s_silos = ClusterOptions.Default with { UsesDefaults = false, NeedsNewProcesses = true };

    // Orleans reports some effects of a stop only after its next attempts and probes.
    private static readonly TimeSpan s_aftermath = TimeSpan.FromSeconds(4);

    [Theory]
    [AllModes]
    public async Task Planned_stops_log_no_error_and_no_stack_trace(ClusterMode mode)
    {
        await using var cluster = await TestCluster.StartAsync(mode, s_silos);
        await using var staying = await BusyScheduler.StartAsync(cluster);
        await using var leaving = await BusyScheduler.StartAsync(cluster);
        await using var load = await WriteLoad.StartAsync(cluster, new LoadOptions { ClientsPerSilo = 1 });
        List<string> outputs = [];

        foreach (var silo in cluster.Silos)
        {
            await RestartAsync(silo);
            // The next stop meets Orleans while it joins the cluster.
            if (silo == cluster.Silos[0])
                await RestartAsync(silo);
            await silo.ExpectOutputAsync(SiloProcess.StartedText);
            await staying.ExpectProgressAsync();
        }
        await leaving.DisposeAsync();
        if (mode != ClusterMode.Standalone)
            await ScaleDownAsync(cluster);
        await Task.Delay(s_aftermath);
        await staying.ExpectProgressAsync();
        await staying.DisposeAsync();
        await Task.Delay(s_aftermath);

        outputs.AddRange([.. cluster.Silos.Select(static silo => silo.Output), staying.Output, leaving.Output]);
        string[] noise = [.. outputs.SelectMany(static output => output.Split('\n')).Where(static line => Noise().IsMatch(line))];
        Assert.True(noise.Length == 0, string.Join('\n', noise));

        async Task RestartAsync(SiloProcess silo)
        {
            Assert.Equal(0, await silo.TerminateAsync(Wait.Timeout));
            outputs.Add(silo.Output);
            await silo.StartAgainAsync();
        }
    }

    [Theory]
    [ClusteredModes]
    public async Task Kill_of_a_silo_is_a_warning_of_the_others(ClusterMode mode)
    {
        await using var cluster = await TestCluster.StartAsync(mode, s_silos);
        // The earlier incarnation at the same address has left on purpose.
        Assert.Equal(0, await cluster.Silos[2].TerminateAsync(Wait.Timeout));
        await cluster.Silos[2].StartAgainAsync();
        await cluster.Silos[2].ExpectOutputAsync(SiloProcess.StartedText);
        await Task.Delay(s_aftermath);
        Func<string>[] outputs = [() => cluster.Silos[0].Output, () => cluster.Silos[1].Output];
        int[] lengths = [.. outputs.Select(static output => output().Length)];

        await cluster.Silos[2].KillAsync();

        const string warning = " warn: Orleans.Runtime.MembershipService.SiloHealthMonitor";
        foreach (var (output, length) in outputs.Zip(lengths))
            await Wait.UntilAsync(() => output()[length..].Contains(warning), () => $"there is no warning:\n{output()}");
    }

    private static async Task ScaleDownAsync(ITestCluster cluster)
    {
        if (cluster is EnsembleCluster ensemble)
            await ensemble.OperateAsync(0, 0, "resize", $"{ensemble.LineOf(0)},{ensemble.LineOf(1)}");
        Assert.Equal(0, await cluster.Silos[2].TerminateAsync(Wait.Timeout));
    }

    [GeneratedRegex(@" (fail|crit): |   at |ResponseWindowService")]
    private static partial Regex Noise();
}
