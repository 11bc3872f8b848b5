using System.Diagnostics;
using System.Net;
using System.Threading.Channels;
using Coordination.Client.Connecting;
using Coordination.Client.Hosting;
using Coordination.Grains;
using Coordination.Grains.Messages;
using Coordination.Protocol;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Orleans;
using ErrorCode = Coordination.Protocol.ErrorCode;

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

        await application.ChangePasswordAsync("new");
        await ReplaceUsersAsync("billing:new\n");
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
    public async Task Removal_closes_only_the_connections_of_that_password(bool isOrleans)
    {
        await using var silo = await StartSiloAsync();
        await ReplaceUsersAsync("billing:old\nbilling:new\n");
        await using BillingApplication outdated = new(), current = new();
        string servers = isOrleans ? silo.GatewayConnectionString : silo.ConnectionString;
        await outdated.StartAsync(servers, isOrleans, "old");
        await current.StartAsync(servers, isOrleans, "new");
        await current.Client.CreateAsync("/key", "first");
        int changes = 0;
        current.Client.StateChanged += _ => Interlocked.Increment(ref changes);

        await ReplaceUsersAsync("billing:new\n");
        await current.Client.SetDataAsync("/key", "rotated");
        await Wait.UntilAsync(() => outdated.Log.Warnings.Any(static warning => warning.Contains("the SASL login has failed")));
        await Wait.UntilAsync(() => outdated.Client.State != SessionState.Connected);

        await outdated.ChangePasswordAsync("new");
        await outdated.ExpectFirstSessionsAsync();
        Assert.Equal(0, changes);
    }

    [Fact]
    public async Task Ticket_and_subscription_end_with_their_password_but_not_the_session()
    {
        await using var silo = await StartSiloAsync();
        await using var application = new BillingApplication();
        await application.StartAsync(silo.GatewayConnectionString, isOrleans: true, "old");
        var session = application.Services.GetRequiredService<OrleansSession>();
        var grains = application.Services.GetRequiredService<IClusterClient>();
        await session.Client.CreateAsync("/key", "first");
        var (old, observer) = (new GrainSession(grains, await session.GetTicketAsync()), new Observer());
        await old.Znode("/key").SubscribeAsync(observer);

        await ReplaceUsersAsync("billing:old\nbilling:new\n");
        await old.Znode("/key").SetAsync([1]);
        Assert.Equal(WatchEventType.NodeDataChanged, await observer.NextAsync());
        await application.ChangePasswordAsync("new");
        await ReplaceUsersAsync("billing:new\n");

        await session.Client.SetDataAsync("/key", "rotated");
        Assert.Equal(WatchEventType.None, await observer.NextAsync());
        await ExpectAsync(ErrorCode.ConnectionLoss, old.Znode("/key").GetAsync());
        await ExpectAsync(ErrorCode.ConnectionLoss, old.Znode("/key").SetAsync([2]));
        await ExpectAsync(ErrorCode.ConnectionLoss, old.Znode("/key").SubscribeAsync(observer));
        var renewed = await session.GetTicketAsync();
        await new GrainSession(grains, renewed).Znode("/key").SetAsync([3]);
        await application.ExpectFirstSessionsAsync();

        // The name of the password is signed, so a client can neither drop nor exchange it.
        var unnamed = old.Ticket with { Identities = [.. old.Ticket.Identities.Where(static one => one.Scheme != "password")] };
        var exchanged = old.Ticket with { Identities = [.. renewed.Identities[..^1], old.Ticket.Identities[^1]] };
        await ExpectAsync(ErrorCode.AuthFailed, new GrainSession(grains, unnamed).Znode("/key").GetAsync());
        await ExpectAsync(ErrorCode.AuthFailed, new GrainSession(grains, exchanged).Znode("/key").GetAsync());
    }

    [Fact]
    public async Task Keep_alive_attaches_the_session_again_without_the_removed_login()
    {
        await using var silo = await StartSiloAsync();
        await using var application = new BillingApplication();
        await application.StartAsync(silo.GatewayConnectionString, isOrleans: true, "old");
        await ReplaceUsersAsync("billing:old\nbilling:other\n");
        var grains = application.Services.GetRequiredService<IClusterClient>();
        await using var session = await OrleansSession.OpenAsync(grains, static options => options with
        {
            SessionTimeout = TimeSpan.FromMinutes(2),
            Sasl = new("billing", "other"),
            SaslSource = new SingleLogin(new("billing", "other")),
        });
        var ticket = await session.GetTicketAsync();
        var continued = new GrainSession(grains, ticket);
        Assert.True(await continued.KeepAliveAsync());
        Assert.Equal(ticket.AttachZxid, continued.Ticket.AttachZxid);

        await continued.SyncAsync();
        long last = continued.Ticket.Seen;
        await ReplaceUsersAsync("billing:old\n");
        Assert.True(await continued.KeepAliveAsync());
        Assert.Equal(last + 1, continued.Ticket.AttachZxid);
        Assert.Empty(continued.Ticket.Identities);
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

    private static async Task ExpectAsync(ErrorCode expected, Task call) =>
        Assert.Equal(expected, (await Assert.ThrowsAsync<ZnodeException>(() => call)).Code);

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

    // Keeps a client from reconnecting, because each of its attempts would attach its session.
    private sealed class SingleLogin(SaslCredential credential) : ISaslSource
    {
        private int _reads;

        public SaslCredential Read() => Interlocked.Increment(ref _reads) == 1 ? credential : throw new IOException("no login");

        public void Rejected() => throw new InvalidOperationException("the only login was rejected");
    }

    private sealed class Observer : IZnodeObserver
    {
        private readonly Channel<WatchEventType> _events = Channel.CreateUnbounded<WatchEventType>();

        public Task ZnodeChangedAsync(ZnodeEvent znodeEvent) => _events.Writer.WriteAsync(znodeEvent.Type).AsTask();

        public Task<WatchEventType> NextAsync() => Wait.ForAsync(_events.Reader.ReadAsync().AsTask());
    }
}
