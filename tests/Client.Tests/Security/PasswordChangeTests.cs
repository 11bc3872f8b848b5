using System.Diagnostics;
using System.Net;
using Coordination.Client.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Coordination.Client.Tests.Security;

/// <summary>Clients of one silo whose users file changes.</summary>
[Trait("Length", "long")]
public sealed class PasswordChangeTests : IDisposable
{
    private readonly TemporaryDirectory _folder = new();
    private readonly RecordedLog _siloLog = new();

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Both_sessions_log_in_with_the_present_configuration(bool isOrleans)
    {
        await using var silo = await StartSiloAsync();
        await using var application = new BillingApplication();
        await application.StartAsync(isOrleans ? silo.GatewayConnectionString : silo.ConnectionString, isOrleans, "old");

        await ReplaceUsersAsync("billing:new\n");
        await application.ChangePasswordAsync("new");
        await silo.RestartAsync();
        await application.ExpectFirstSessionsAsync();

        await application.DeletePasswordAsync();
        await silo.RestartAsync();
        await application.ExpectFirstSessionsAsync();
        Assert.DoesNotContain(application.Log.Messages, static message => message.Contains("login has failed"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Wrong_password_fails_the_first_start_at_once(bool isOrleans)
    {
        await using var silo = await StartSiloAsync();
        await using var application = new BillingApplication();
        var failure = await Assert.ThrowsAsync<InvalidOperationException>(
            () => application.StartAsync(isOrleans ? silo.GatewayConnectionString : silo.ConnectionString, isOrleans, "wrong"));
        Assert.IsType<AuthenticationFailedException>(failure.InnerException);
    }

    [Fact]
    public async Task Live_configuration_keeps_its_login_when_it_names_other_servers()
    {
        await using var silo = await StartSiloAsync();
        await using var admin = await CoordinationClient.ConnectAsync(Monitor(silo));
        await admin.EnsurePathAsync("/boot/ConnectionStrings");
        await admin.EnsurePathAsync("/boot/Coordination/Client/Sasl");
        await admin.CreateAsync("/boot/ConnectionStrings/Coordination", $"127.0.0.1:{FreePort.Take()}");
        await admin.CreateAsync("/boot/Coordination/Client/Sasl/Password", "for the other servers");
        var builder = Host.CreateEmptyApplicationBuilder(null);
        using var settings = builder.Configuration;
        settings["ConnectionStrings:Coordination"] = silo.ConnectionString;
        settings["Coordination:Client:Sasl:User"] = "billing";
        settings["Coordination:Client:Sasl:Password"] = "old";
        builder.AddCoordinationClient("Coordination");
        settings.AddCoordination("/boot", Wait.Timeout);

        await silo.RestartAsync();
        await admin.CreateAsync("/boot/probe", "arrived");
        await Wait.UntilAsync(() => settings["probe"] == "arrived");
    }

    [Fact]
    public async Task Callback_that_sets_the_login_runs_again_only_after_a_rejection()
    {
        await using var silo = await StartSiloAsync();
        await using var proxy = new TcpProxy(IPEndPoint.Parse(silo.ConnectionString));
        int calls = 0;
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Configuration["ConnectionStrings:Coordination"] = $"{proxy.EndPoint}";
        builder.Configuration["Coordination:Client:SessionTimeout"] = "00:02:00";
        builder.Configuration["Coordination:Client:Sasl:User"] = "billing";
        builder.Configuration["Coordination:Client:Sasl:Password"] = "overridden";
        builder.AddCoordinationClient("Coordination", options => Interlocked.Increment(ref calls) switch
        {
            1 => options with { Sasl = new("billing", "old") },
            2 => throw new InvalidOperationException("the vault is sealed"),
            _ => options with { Sasl = new("billing", "new") },
        });
        using var host = builder.Build();
        var client = host.Services.GetRequiredService<ICoordinationClient>();
        await client.CreateAsync("/mine", "", CreateOptions.Ephemeral);

        proxy.Cut();
        Assert.NotNull(await client.ExistsAsync("/mine"));
        Assert.Equal(1, calls);

        await ReplaceUsersAsync("billing:new\n");
        proxy.Cut();
        Assert.NotNull(await client.ExistsAsync("/mine"));
        Assert.Equal(3, calls);
    }

    [Fact]
    public Task Rejected_client_loses_its_session_by_its_timeout_and_recovers() => Timing.RepeatOnceAsync(async () =>
    {
        await using var silo = await StartSiloAsync();
        await using var proxy = new TcpProxy(IPEndPoint.Parse(silo.ConnectionString));
        var log = new RecordedLog();
        await using var client = await CoordinationClient.ConnectAsync(new CoordinationClientOptions
        {
            ConnectionString = $"{proxy.EndPoint}",
            Sasl = new("billing", "old"),
            LoggerFactory = log,
        });
        await using var monitor = await CoordinationClient.ConnectAsync(Monitor(silo));
        await client.CreateAsync("/lock", "", CreateOptions.Ephemeral);
        var session = client.Session!;

        await ReplaceUsersAsync("billing:new\n");
        proxy.Cut();
        await Wait.UntilAsync(() => session.Ended.IsCancellationRequested);
        var sinceEnd = Stopwatch.StartNew();
        int attempts = log.Messages.Count(static message => message.StartsWith("Cannot connect to 127", StringComparison.Ordinal));
        await Wait.UntilAsync(async () => await monitor.ExistsAsync("/lock") is null);
        var release = sinceEnd.Elapsed;
        Assert.Equal(SessionEnd.OwnClock, session.End);
        // Delays that begin at 25 ms and double up to 1 s leave room for 16 attempts.
        Assert.InRange(attempts, 1, 20);
        Assert.Contains(log.Warnings, static warning => warning.Contains("the SASL login has failed: rejected credentials"));

        await ReplaceUsersAsync("billing:new\nbilling:old\n");
        await client.CreateAsync("/lock", "", CreateOptions.Ephemeral);
        Assert.NotEqual(session.Id, client.Session!.Id);
        // The last attempt comes within 2 s, and leaves the session the silo's shortest timeout of 4 s.
        Timing.ExpectAtMost(release, TimeSpan.FromSeconds(8), "the release of the lock");
    });

    private static CoordinationClientOptions Monitor(TestSilo silo) => new()
    {
        ConnectionString = silo.ConnectionString,
        Sasl = new("monitor", "secret"),
        SessionTimeout = TimeSpan.FromMinutes(2),
    };

    private async Task<TestSilo> StartSiloAsync()
    {
        await File.WriteAllTextAsync(_folder.Combine("users"), "billing:old\nmonitor:secret\n");
        return await TestSilo.StartAsync(new()
        {
            Arguments =
            [
                "--sasl-users-file", _folder.Combine("users"), "--session-require-client-sasl-auth", "true",
                "--max-session-timeout", "120000",
            ],
            ConfigureLogging = logging => logging.AddProvider(_siloLog).AddFilter<RecordedLog>(null, LogLevel.Information),
        });
    }

    private async Task ReplaceUsersAsync(string billing)
    {
        int before = CountReloads();
        await File.WriteAllTextAsync(_folder.Combine("users"), $"{billing}monitor:secret\n");
        await Wait.UntilAsync(() => CountReloads() > before);

        int CountReloads() => _siloLog.Messages.Count(static message => message.Contains("Reloaded the users file"));
    }
}
