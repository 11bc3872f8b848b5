using Coordination.Client.Hosting;
using Coordination.Protocol;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Client.Tests.Security;

/// <summary>Applications keep their sessions while an operator changes silos on PostgreSQL, each with its own users file.</summary>
[Trait("Length", "long")]
public sealed class RollingChangeTests : IDisposable
{
    private static readonly ClusterOptions s_options = ClusterOptions.LongTimeouts with
    {
        Silos = 2,
        Name = "coordination",
        ForwardsWrites = true,
        NeedsNewProcesses = true,
    };

    private readonly TemporaryDirectory _folder = new();
    private readonly int[] _httpPorts = [FreePort.Take(), FreePort.Take()];

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Applications_survive_a_silo_whose_users_file_stays_outdated()
    {
        await using var cluster = await StartClusterAsync();
        var (good, outdated) = (cluster.Silos[0], cluster.Silos[1]);
        await outdated.TerminateAsync(Wait.Timeout);
        await File.WriteAllTextAsync(UsersFile(1), "billing:older\n");
        await using BillingApplication overTcp = new(), overOrleans = new();
        BillingApplication[] applications = [overTcp, overOrleans];
        await overTcp.StartAsync(string.Join(',', cluster.EndPoints), isOrleans: false, "old");
        await overOrleans.StartAsync(string.Join(',', cluster.Gateways), isOrleans: true, "old");
        await StartAgainAsync(cluster, 1);

        await good.TerminateAsync(Wait.Timeout);
        foreach (var application in applications)
        {
            // Each of the two clients warns once of a cause.
            await Wait.UntilAsync(
                () => application.Log.Warnings.Count(static warning => warning.Contains("the SASL login has failed")) >= 2,
                () => string.Join('\n', application.Log.Messages));
        }
        await StartAgainAsync(cluster, 0);

        foreach (var application in applications)
            await application.ExpectFirstSessionsAsync();
        Assert.False(outdated.HasExited, outdated.Output);
    }

    // The steps of "Change a password" in docs/operate/security.md. The restarts for the lease make the clients log in again: first
    // with the old password beside the new one, and then with the new one alone.
    [Fact]
    public async Task Password_and_lease_change_under_load_without_a_lost_session()
    {
        await using var cluster = await StartClusterAsync();
        await using var application = new BillingApplication();
        await application.StartAsync(string.Join(',', cluster.Gateways), isOrleans: true, "old");
        var session = application.Services.GetRequiredService<OrleansSession>();
        var ended = session.Ended;
        await using var held = await application.Services.GetRequiredService<DistributedLockFactory>().Get("daily").AcquireAsync();
        using var stop = new CancellationTokenSource();
        var load = Task.WhenAll(Enumerable.Range(0, 4).Select(writer => WriteAsync(session.Znode($"/load-{writer}"), stop.Token)));
        try
        {
            await ReplaceUsersAsync(cluster, "billing:old\nbilling:new\n", "Users: 1; with two passwords: 1");
            await ChangeLeaseAsync(cluster, TimeSpan.FromMinutes(4));
            await application.ExpectFirstSessionsAsync();
            await application.ChangePasswordAsync("new");
            await ReplaceUsersAsync(cluster, "billing:new\n", "Users: 1; with two passwords: 0");
            await ChangeLeaseAsync(cluster, s_options.Lease);
        }
        finally
        {
            await stop.CancelAsync();
        }

        Assert.All(await Wait.ForAsync(load), static writes => Assert.True(writes > 0));
        await application.ExpectFirstSessionsAsync();
        Assert.False(ended.IsCancellationRequested);
        Assert.NotNull(await application.Client.ExistsAsync(held.Path));
        Assert.Contains(new Identity("sasl", "billing"), (await session.GetTicketAsync()).Identities);
        Assert.DoesNotContain(application.Log.Messages, static message => message.Contains("login has failed"));
        foreach (var silo in cluster.Silos)
        {
            await Assert.ThrowsAsync<AuthenticationFailedException>(() => CoordinationClient.ConnectAsync(
                new CoordinationClientOptions { ConnectionString = silo.HostAndPort, Sasl = new("billing", "old") }));
        }
    }

    // The expected version fails a write if an earlier one was lost or applied twice.
    private static async Task<int> WriteAsync(OrleansZnode znode, CancellationToken stop)
    {
        await znode.CreateAsync(new(null, CreateMode.Ephemeral), CancellationToken.None);
        int version = 0;
        for (; !stop.IsCancellationRequested; version++)
        {
            await znode.SetAsync(new byte[100], version, CancellationToken.None);
            await Task.Delay(10, CancellationToken.None);
        }
        return version;
    }

    private string UsersFile(int silo) => _folder.Combine($"users-{silo}");

    private async Task<PostgresCluster> StartClusterAsync()
    {
        for (int silo = 0; silo < s_options.Silos; silo++)
            await File.WriteAllTextAsync(UsersFile(silo), "billing:old\n");
        return await PostgresCluster.StartAsync(s_options with
        {
            Arguments = silo =>
            [
                "--sasl-users-file", UsersFile(silo), "--session-require-client-sasl-auth", "true",
                "--max-session-timeout", "120000", "--http-port", $"{_httpPorts[silo]}",
            ],
        });
    }

    private async Task ReplaceUsersAsync(PostgresCluster cluster, string users, string confirmation)
    {
        foreach (var (index, silo) in cluster.Silos.Index())
        {
            await File.WriteAllTextAsync(UsersFile(index), users);
            await silo.ExpectOutputAsync(confirmation);
        }
    }

    private async Task ChangeLeaseAsync(PostgresCluster cluster, TimeSpan lease)
    {
        foreach (var (index, silo) in cluster.Silos.Index())
        {
            // The leases differ for long enough that a silo which judged the other by its own lease would declare it dead.
            if (index > 0)
                await Task.Delay(s_options.Lease * 1.5);
            Assert.False(cluster.Silos.Any(static each => each.HasExited), cluster.Output);
            Assert.Equal(0, await silo.TerminateAsync(Wait.Timeout));
            silo.Version = SiloVersion.Current.With("--silo-lease", $"{lease.TotalSeconds}s");
            await StartAgainAsync(cluster, index);
        }
    }

    private async Task StartAgainAsync(PostgresCluster cluster, int index)
    {
        var silo = cluster.Silos[index];
        await silo.StartAgainAsync();
        using var http = new HttpClient();
        await Wait.UntilAsync(
            async () =>
            {
                using var response = await http.GetAsync($"http://127.0.0.1:{_httpPorts[index]}/healthz/ready");
                return response.IsSuccessStatusCode;
            },
            () => silo.Output);
        // The silo writes this when Orleans has started.
        await silo.ExpectOutputAsync(SiloProcess.StartedText);
    }
}
