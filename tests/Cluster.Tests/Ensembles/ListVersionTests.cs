using System.Text;
using Coordination.Cluster.Tests.Upgrading;

namespace Coordination.Cluster.Tests.Ensembles;

/// <summary>The version in <c>/zookeeper/config</c>, which <c>reconfig</c> compares.</summary>
[Trait("Length", "long")]
public sealed class ListVersionTests
{
    [Fact]
    public async Task Version_is_valid_on_all_servers_during_and_after_a_rolling_upgrade()
    {
        var released = (await ReleasedVersion.LatestAsync()).Silo;
        await using var ensemble = await EnsembleCluster.StartAsync(
            ClusterOptions.LongTimeouts with { Silos = 1, Version = released, Arguments = static _ => ["--skip-acl", "true"] });
        long version = 0;
        await AddObserverAsync();
        await RestartAsync(0, SiloVersion.Current);

        // The admission of its folder changes only the internal version.
        long before = version;
        long added = await AddObserverAsync();
        Assert.Equal(added, version);
        Assert.Equal(ErrorCode.BadVersion, (await ReconfigureAsync(ensemble, 0, ensemble.LineOf(0), before)).Error);

        await ensemble.ReplaceFolderAsync(1, released);
        await ExpectAgreementAsync();
        Assert.Equal(added, version);

        async Task<long> AddObserverAsync()
        {
            int silo = ensemble.Silos.Count;
            await ensemble.Launch(":observer").KillAsync();
            long listed = (await ReconfigureAsync(ensemble, 0, $"{ensemble.LineOf(silo)}:observer", -1)).Value;
            await RestartAsync(silo, SiloVersion.Current);
            return listed;
        }

        async Task RestartAsync(int index, SiloVersion program)
        {
            var silo = ensemble.Silos[index];
            if (!silo.HasExited)
                await silo.KillAsync();
            silo.Version = program;
            await silo.StartAgainAsync();
            await Task.WhenAll(ensemble.Silos.Select(static each => each.WaitUntilReadyAsync()));
            await ExpectAgreementAsync();
        }

        // The line of the first server changes nothing.
        async Task ExpectAgreementAsync()
        {
            long current = (await ReconfigureAsync(ensemble, 0, ensemble.LineOf(0), -1)).Value;
            Assert.InRange(current, version, long.MaxValue);
            version = current;
            for (int silo = 0; silo < ensemble.Silos.Count; silo++)
            {
                Assert.Equal(version, (await ReconfigureAsync(ensemble, silo, ensemble.LineOf(0), version)).Value);
                await using var client = await ensemble.ConnectAsync(silo);
                await Wait.UntilAsync(
                    async () => VersionIn((await client.GetDataAsync("/zookeeper/config")).Value.Data) == version);
            }
        }
    }

    private static long VersionIn(byte[]? config) => Convert.ToInt64(Encoding.UTF8.GetString(config!).Split("version=")[1], 16);

    private static async Task<Reply<long>> ReconfigureAsync(EnsembleCluster ensemble, int silo, string joining, long version)
    {
        await using var client = await ensemble.ConnectAsync(silo);
        return await client.SendAsync(
            OperationCode.Reconfigure, "reconfig",
            writer =>
            {
                writer.WriteString($"server.{joining}");
                writer.WriteString(null);
                writer.WriteString(null);
                writer.WriteLong(version);
            },
            static (ref JuteReader reader) =>
            {
                byte[]? config = reader.ReadBuffer();
                // The Stat has 68 bytes.
                for (int i = 0; i < 17; i++)
                    reader.ReadInt();
                return VersionIn(config);
            });
    }
}
