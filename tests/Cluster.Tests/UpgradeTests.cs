using Coordination.Client;
using Coordination.Cluster.Tests.Load;
using Coordination.Cluster.Tests.Upgrading;

namespace Coordination.Cluster.Tests;

/// <summary>Silos of the released version and of today's in one cluster, with clients of both.</summary>
[Trait("Length", "long")]
public sealed class UpgradeTests(ITestOutputHelper output)
{
    private static readonly TimeSpan s_maxStop = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan s_sessionTimeout = TimeSpan.FromSeconds(10);

    [ReleasedFact]
    public async Task Rolling_upgrade_and_downgrade_keep_sessions_and_writes()
    {
        var released = await ReleasedVersion.GetAsync();
        await FaultRounds.RunAsync(async () =>
        {
            await using var cluster = await PostgresCluster.StartAsync(released.Cluster);
            await using var load = await ClusterLoad.StartAsync(cluster, 1, s_sessionTimeout);
            await using var client = await CoordinationClient.ConnectAsync(new CoordinationClientOptions
            {
                ConnectionString = string.Join(',', cluster.EndPoints),
                SessionTimeout = s_sessionTimeout,
            });
            var session = await client.ConnectedAsync();
            await client.CreateAsync("/session", "", CreateOptions.Ephemeral);
            await using var releasedWriter = OrleansWriter.Start(released.Client, cluster, s_sessionTimeout, "released");
            await using var currentWriter = OrleansWriter.Start(ReleasedVersion.CurrentClient, cluster, s_sessionTimeout, "current");

            // A later format level cannot come into force while silo 2 is of the released version, so all can go back to it.
            (int Silo, SiloVersion Version)[] steps =
            [
                (0, SiloVersion.Current), (1, SiloVersion.Current),
                (1, released.Silo), (0, released.Silo),
                (0, SiloVersion.Current), (1, SiloVersion.Current), (2, SiloVersion.Current),
            ];
            foreach (var (number, version) in steps)
            {
                await WaitUntilAllWriteAsync();
                var silo = cluster.Silos[number];
                Assert.Equal(0, await silo.TerminateAsync(s_maxStop));
                silo.Version = version;
                await silo.StartAgainAsync();
            }

            await WaitUntilAllWriteAsync();
            await releasedWriter.StopAsync();
            await currentWriter.StopAsync();
            await load.StopAsync();
            foreach (var endPoint in cluster.EndPoints)
                output.WriteLine($"{await Verification.VerifyAsync(endPoint, load)} writes at {endPoint}");

            Task WaitUntilAllWriteAsync() => Task.WhenAll(
                load.WaitUntilAllWriteAsync(), releasedWriter.WaitUntilAllWriteAsync(), currentWriter.WaitUntilAllWriteAsync(),
                CheckEphemeralAsync());

            async Task CheckEphemeralAsync()
            {
                long? owner = (await client.ExistsAsync("/session"))?.EphemeralOwner;
                BrokenPromiseException.ThrowUnless(owner == session.Id, "the ephemeral of a client that kept its session is gone");
            }
        });
    }
}
