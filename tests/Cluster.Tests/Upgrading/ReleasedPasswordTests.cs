using System.Text.Json;
using Coordination.Client;
using Coordination.Grains;
using Coordination.Grains.Messages;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans;

namespace Coordination.Cluster.Tests.Upgrading;

/// <summary>Passwords that are removed while silos or clients of 0.8.0 take part.</summary>
[Trait("Length", "long")]
public sealed class ReleasedPasswordTests : IDisposable
{
    private const string Monitor = "monitor:secret\n";

    private static readonly TimeSpan s_sessionTimeout = TimeSpan.FromSeconds(40);

    private readonly TemporaryDirectory _folder = new();

    private string UsersFile => _folder.Combine("users");

    private string SettingsFile => _folder.Combine("settings.json");

    public void Dispose() => _folder.Dispose();

    // The steps of "Change a password" in docs/operate/security.md.
    [Fact]
    public async Task Change_of_a_password_keeps_the_lock_of_a_released_Orleans_client()
    {
        var released = await ReleasedVersion.LatestAsync();
        await using var cluster = await StartAsync(released.Cluster with { Version = SiloVersion.Current });
        await WriteSettingsAsync(cluster, "old");
        await using var holder = OrleansWriter.StartWithLogin(released.Client, SettingsFile, "billing");
        await holder.WaitUntilAllWriteAsync();
        await using var monitor = await CoordinationClient.ConnectAsync(new CoordinationClientOptions
        {
            ConnectionString = string.Join(',', cluster.EndPoints),
            SessionTimeout = s_sessionTimeout,
            Sasl = new("monitor", "secret"),
        });

        await ReplaceUsersAsync(cluster, "billing:old\nbilling:new\n", "Users: 2; with two passwords: 1");
        await WriteSettingsAsync(cluster, "new");
        await Wait.UntilAsync(async () => (await monitor.GetDataAsync("/billing")).Text == "new");
        Assert.DoesNotContain("was removed from the users file", cluster.Output);
        await ReplaceUsersAsync(cluster, "billing:new\n", "Users: 2; with two passwords: 0");

        await Wait.UntilAsync(() => cluster.Output.Contains("the password of billing was removed from the users file"));
        await holder.WaitUntilAllWriteAsync();
        await holder.StopAsync();
    }

    [Fact]
    public async Task Tickets_of_both_versions_are_valid_at_silos_of_the_other()
    {
        var released = await ReleasedVersion.LatestAsync();
        // On PostgreSQL, where the released version can return to the same data.
        await using var cluster = await StartAsync(released.Cluster, ClusterMode.LogGrain);
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.AddCoordinationOrleansClient(ConnectionStringOf(cluster), options => options with
        {
            SessionTimeout = s_sessionTimeout,
            Sasl = new("billing", "old"),
            DefaultAcl = [new(Protocol.Permissions.All, new("sasl", "billing"))],
        });
        using var host = builder.Build();
        await host.StartAsync();
        var session = host.Services.GetRequiredService<OrleansSession>();
        var secret = host.Services.GetRequiredService<IClusterClient>().GetGrain<IZnodeGrain>("/secret");
        await session.Client.CreateAsync("/secret");
        var ofRelease = await session.GetTicketAsync();

        await ReplaceAllAsync(SiloVersion.Current);
        var ofCurrent = await session.GetTicketAsync();
        await ReadAsync(ofRelease);

        await ReplaceAllAsync(released.Silo);
        await ReadAsync(ofCurrent);

        await ReplaceAllAsync(SiloVersion.Current);
        await ReplaceUsersAsync(cluster, "billing:new\n", "Users: 2; with two passwords: 0");
        await ExpectRejectionAsync(ofCurrent);
        await ExpectRejectionAsync(ofRelease);
        await host.StopAsync();

        async Task ReplaceAllAsync(SiloVersion version)
        {
            foreach (var silo in cluster.Silos)
            {
                Assert.Equal(0, await silo.TerminateAsync(Wait.Timeout));
                silo.Version = version;
                await silo.StartAgainAsync();
                await silo.ExpectOutputAsync(SiloProcess.StartedText);
                await session.Client.SyncAsync();
            }
        }

        Task ReadAsync(SessionTicket ticket) => CallAsync(() => secret.GetAsync(ticket));

        async Task ExpectRejectionAsync(SessionTicket ticket)
        {
            var failure = await Assert.ThrowsAsync<ZnodeException>(() => ReadAsync(ticket));
            Assert.Equal(Protocol.ErrorCode.ConnectionLoss, failure.Code);
            Assert.Contains("was removed", failure.Message);
        }
    }

    // Orleans can still send a call to a silo that has restarted. The verdict of a silo is never repeated.
    private static Task CallAsync(Func<Task> call) => Wait.UntilAsync(async () =>
    {
        try
        {
            await call();
            return true;
        }
        catch (Exception failure) when (failure is Orleans.Runtime.OrleansException or TimeoutException)
        {
            return false;
        }
    });

    private static string ConnectionStringOf(ITestCluster cluster) =>
        $"{string.Join(',', cluster.Gateways)};Cluster={cluster.Options.Name}";

    private async Task<ITestCluster> StartAsync(ClusterOptions options, ClusterMode mode = ClusterMode.Ensemble)
    {
        await File.WriteAllTextAsync(UsersFile, $"billing:old\n{Monitor}");
        return await TestCluster.StartAsync(mode, options with
        {
            TickTime = TimeSpan.FromSeconds(2),
            NeedsNewProcesses = true,
            Arguments = _ => ["--sasl-users-file", UsersFile, "--session-require-client-sasl-auth", "true"],
        });
    }

    private async Task ReplaceUsersAsync(ITestCluster cluster, string users, string confirmation)
    {
        await ReplaceAsync(UsersFile, users + Monitor);
        foreach (var silo in cluster.Silos)
            await silo.ExpectOutputAsync(confirmation);
    }

    private Task WriteSettingsAsync(ITestCluster cluster, string password) => ReplaceAsync(
        SettingsFile,
        JsonSerializer.Serialize(new Dictionary<string, string>
        {
            ["ConnectionStrings:Coordination"] = ConnectionStringOf(cluster),
            ["Coordination:Client:SessionTimeout"] = $"{s_sessionTimeout}",
            ["Coordination:Client:Sasl:User"] = "billing",
            ["Coordination:Client:Sasl:Password"] = password,
            ["Generation"] = password,
        }));

    private async Task ReplaceAsync(string file, string text)
    {
        await File.WriteAllTextAsync(_folder.Combine("next"), text);
        File.Move(_folder.Combine("next"), file, overwrite: true);
    }
}
