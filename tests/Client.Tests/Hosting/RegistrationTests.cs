using System.Net;
using Coordination.Client.Hosting;
using Coordination.Client.Tests.Security;
using Coordination.Protocol;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Coordination.Client.Tests.Hosting;

/// <summary>Both registrations give the same services, and live configuration follows them.</summary>
public sealed class RegistrationTests(SiloWithUsers server) : IClassFixture<SiloWithUsers>, IAsyncLifetime
{
    private readonly string _root = ClientTest.NewPath();
    private readonly RecordedLog _log = new();
    private readonly HostApplicationBuilder _builder = Host.CreateEmptyApplicationBuilder(null);
    private CoordinationClient _billing = null!;

    private ConfigurationManager Settings => _builder.Configuration;

    public async ValueTask InitializeAsync()
    {
        _builder.Logging.AddProvider(_log);
        _billing = new CoordinationClient(server.Billing(_root));
        await _billing.EnsurePathAsync("/conf");
        await _billing.CreateAsync("/conf/timeout", "30");
    }

    public async ValueTask DisposeAsync()
    {
        Settings.Dispose();
        await _billing.DisposeAsync();
    }

    [Theory]
    [InlineData(false, "Coordination")]
    [InlineData(false, "silos")]
    [InlineData(true, "Coordination")]
    [InlineData(true, "silos")]
    public async Task All_services_have_the_root_and_the_login_and_start_without_a_warning(bool isOrleans, string name)
    {
        Configure(isOrleans, name);
        Register(isOrleans, name);
        Settings.AddCoordination("/conf", Wait.Timeout);
        Assert.Equal("30", Settings["timeout"]);
        using var host = _builder.Build();
        var client = (CoordinationClient)host.Services.GetRequiredService<ICoordinationClient>();
        await Wait.UntilAsync(() => !isOrleans || client.ConnectFailure is not null);
        await host.StartAsync();

        await ExpectProtectedLockAsync(host);
        Assert.Equal(HealthStatus.Healthy, Assert.Single(await CheckHealthAsync(host)).Status);
        await _billing.SetDataAsync("/conf/timeout", "60");
        await Wait.UntilAsync(() => Settings["timeout"] == "60");
        Assert.Equal("", string.Join('\n', _log.Warnings));
        await host.StopAsync();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Later_configuration_overrides_the_servers_and_the_options(bool isOrleans)
    {
        Settings["ConnectionStrings:Coordination"] = $"127.0.0.1:{FreePort.Take()}";
        Register(isOrleans);
        Settings.AddCoordination("/conf", TimeSpan.Zero);
        Configure(isOrleans);
        Settings["Coordination:Client:DisableHealthChecks"] = "true";
        using var host = _builder.Build();
        await host.StartAsync();
        await ExpectProtectedLockAsync(host);
        Assert.Empty(await CheckHealthAsync(host));
        await Wait.UntilAsync(() => Settings["timeout"] == "30");
        await host.StopAsync();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Health_check_reports_live_configuration_that_cannot_log_in(bool isOrleans)
    {
        var target = IPEndPoint.Parse(isOrleans ? server.Silo.GatewayConnectionString : server.Silo.ConnectionString);
        await using var network = new TcpProxy(target);
        network.Refuse();
        var wrong = server.Billing("") with { Sasl = new("billing", "outdated"), ConnectionString = $"{network.EndPoint}" };
        _builder.Services.AddCoordination(_billing);
        Settings["ConnectionStrings:silos"] = $"{network.EndPoint}";
        if (isOrleans)
            _builder.AddCoordinationOrleansClient("silos", options => options with { Sasl = wrong.Sasl });
        else
            _builder.AddCoordinationClient("silos", _ => wrong);
        Settings.AddCoordination("/conf", TimeSpan.Zero);
        using var host = _builder.Build();

        var waiting = Assert.Single(await CheckHealthAsync(host));
        Assert.Equal(HealthStatus.Degraded, waiting.Status);
        Assert.Contains("The configuration at /conf is not updated now", waiting.Description);
        network.Restore();

        await Wait.UntilAsync(async () => (await CheckHealthAsync(host)).Single().Status == HealthStatus.Unhealthy);
        Assert.Contains("The configuration at /conf is no longer updated", (await CheckHealthAsync(host)).Single().Description);
    }

    [Fact]
    public async Task Example_of_the_manual_loads_its_settings()
    {
        Configure(isOrleans: true);
        Documentation.Examples.HostingExamples.Live(_builder);
        await Wait.UntilAsync(() => Settings["timeout"] == "30");
    }

    [Fact]
    public void Configuration_that_was_added_first_gets_the_login_of_the_registration()
    {
        Settings["ConnectionStrings:Coordination"] = server.Silo.ConnectionString + _root;
        Settings.AddCoordination("/conf", Wait.Timeout);
        Assert.Null(Settings["timeout"]);
        _builder.AddCoordinationClient("Coordination", _ => server.Billing(_root));
        Assert.Equal("30", Settings["timeout"]);
    }

    [Theory]
    [InlineData("string before")]
    [InlineData("string")]
    [InlineData("client")]
    [InlineData("tcp")]
    [InlineData("orleans")]
    [InlineData("late string")]
    public async Task Configuration_without_a_target_uses_the_client_of_the_application(string registration)
    {
        if (registration == "string before")
            _builder.Services.AddCoordination("unused:1", _ => server.Billing(_root));
        if (registration == "late string")
            Register(isOrleans: false, "silos");
        Settings.AddCoordination("/conf", Wait.Timeout);
        Configure(registration == "orleans", "silos");
        if (registration is "tcp" or "orleans")
            Register(registration == "orleans", "silos");
        if (registration == "client")
            _builder.Services.AddCoordination(_billing);
        if (registration == "string")
            _builder.Services.AddCoordination("unused:1", _ => server.Billing(_root));
        string? whenConstructed = null;
        _builder.Services.AddHostedService(_ =>
        {
            whenConstructed = Settings["timeout"];
            return new IgnoredClients([]);
        });
        using var host = _builder.Build();

        await host.StartAsync();

        Assert.Equal((registration == "orleans" ? null : "30", "30"), (whenConstructed, Settings["timeout"]));
        await _billing.SetDataAsync("/conf/timeout", "60");
        await Wait.UntilAsync(() => Settings["timeout"] == "60");
        await host.StopAsync();
    }

    [Fact]
    public async Task Configuration_of_a_HostBuilder_uses_the_client_of_the_application()
    {
        using var host = new HostBuilder().ConfigureAppConfiguration(static settings => settings.AddCoordination("/conf"))
            .ConfigureServices(services => services.AddCoordination(_billing)).Build();
        await host.StartAsync();
        await Wait.UntilAsync(() => host.Services.GetRequiredService<IConfiguration>()["timeout"] == "30");
        await host.StopAsync();
    }

    [Theory]
    [InlineData(false, "AddCoordinationClient")]
    [InlineData(true, "AddCoordinationOrleansClient")]
    public async Task Configuration_never_uses_a_client_with_a_key_but_the_advised_one(bool isOrleans, string advice)
    {
        var incomplete = Host.CreateEmptyApplicationBuilder(null);
        incomplete.Services.AddKeyedCoordination("billing", server.Silo.ConnectionString);
        incomplete.Configuration.AddCoordination("/conf");
        using (var failing = incomplete.Build())
        {
            var failure = await Assert.ThrowsAsync<InvalidOperationException>(() => failing.StartAsync());
            Assert.Matches($"at /conf: no host with a client.*{advice} .*before you add the configuration", failure.Message);
        }

        _builder.Services.AddKeyedCoordination("billing", "Name=silos");
        Configure(isOrleans, "silos");
        Register(isOrleans, "silos");
        Settings.AddCoordination("/conf");
        using var host = _builder.Build();
        await host.StartAsync();
        await Wait.UntilAsync(() => Settings["timeout"] == "30");
        await host.StopAsync();
    }

    // Letters: the registration is over Tcp or through Orleans, has the Default name, and its String exists.
    [Theory]
    [InlineData("New", null, false, "ApplicationClient")]
    [InlineData("New", null, true, "DefaultString")]
    [InlineData("New", "T", false, "ApplicationClient")]
    [InlineData("New", "OD", false, "ApplicationClient")]
    [InlineData("New", "T", true, "DefaultString")]
    [InlineData("New", "OS", true, "DefaultString")]
    [InlineData("New", "TS", false, "Registration")]
    [InlineData("New", "ODS", true, "Registration")]
    [InlineData("New", "TDS", true, "RegistrationWithConfiguredString")]
    [InlineData("OwnClient", null, true, "Unchanged")]
    [InlineData("OwnClient", "TS", true, "DefaultString")]
    [InlineData("OwnClient", "ODS", true, "Registration")]
    [InlineData("NamesServers", "TDS", true, "Unchanged")]
    [InlineData("SharedClient", "TDS", true, "Unchanged")]
    public void Route_follows_the_rules_of_the_reference(string state, string? call, bool hasDefaultString, string route)
    {
        var facts = call is null ? null : new RegistrationFacts(call.Contains('T'), call.Contains('D'), call.Contains('S'));
        Assert.Equal(route, $"{SettingsRoutes.Choose(Enum.Parse<SettingsState>(state), facts, hasDefaultString)}");
    }

    [Fact]
    public async Task Separate_string_of_the_configuration_keeps_its_paths_and_gets_the_common_login()
    {
        Configure(isOrleans: true, "silos");
        Settings["ConnectionStrings:Coordination"] = server.Silo.ConnectionString;
        Register(isOrleans: true, "silos");
        Settings.AddCoordination($"{_root}/conf", Wait.Timeout);
        _builder.Services.AddHealthChecks().AddCoordination("Coordination.Client");
        using var host = _builder.Build();
        await host.StartAsync();
        Assert.Equal("30", Settings["timeout"]);
        Assert.Single(await CheckHealthAsync(host));
        await host.StopAsync();
    }

    [Theory]
    [InlineData(";Cluster=other", "secret", "not 'other'")]
    [InlineData("", "wrong", "AuthFailed")]
    public void Wrong_cluster_or_password_fails_the_load(string settings, string password, string expected)
    {
        _builder.AddCoordinationOrleansClient(
            server.Silo.GatewayConnectionString + settings, options => options with { Sasl = new("billing", password) });
        var failure = Assert.Throws<InvalidOperationException>(() => Settings.AddCoordination("/conf", Wait.Timeout));
        Assert.Contains(expected, failure.Message);
    }

    [Fact]
    [Trait("Length", "long")]
    public async Task Settings_arrive_through_Orleans_after_each_start_of_the_silo_until_they_are_disposed()
    {
        await server.Silo.StopAsync();
        Configure(isOrleans: true);
        _builder.AddCoordinationOrleansClient("Coordination", options => options with { LoggerFactory = _log });
        Settings.AddCoordination("/conf", optional: true, TimeSpan.FromSeconds(1));
        await server.Silo.RestartAsync();
        Assert.Contains(_log.Warnings, static warning => warning.Contains("Starting without"));
        await Wait.UntilAsync(() => Settings["timeout"] == "30");
        await server.Silo.RestartAsync();
        await _billing.SetDataAsync("/conf/timeout", "60");
        await Wait.UntilAsync(() => Settings["timeout"] == "60");
        Settings.Dispose();
        await Wait.UntilAsync(() => _log.Messages.Any(static message => message.Contains("Closed session")));
    }

    [Theory]
    [InlineData("DefaultAcl", "")]
    [InlineData("DefaultAcl", "sasl:billing")]
    [InlineData("DefaultAcl", "sasl:billing:cdrwa,sasl:monitor:r")]
    [InlineData("DefaultAcl:0", "digest:billing:secret:cdrwa")]
    [InlineData("DefaultAcl:0:Permissions", "All")]
    public void Invalid_default_ACL_is_never_ignored(string key, string value)
    {
        Settings[$"Coordination:Client:{key}"] = value;
        string message = Assert.Throws<FormatException>(ReadAcl).Message;
        Assert.Contains("Coordination:Client:DefaultAcl", message);
        Assert.DoesNotContain("secret", message);
    }

    [Fact]
    public void Advised_key_and_entry_give_a_valid_default_ACL()
    {
        const string key = "Coordination:Client:DefaultAcl";
        (Settings[key], Settings[$"{key}:1"]) = ("billing", "sasl:monitor:r");
        string advisedKey = Assert.Throws<FormatException>(ReadAcl).Message.Split("set ")[1].Split(' ')[0];
        (Settings[key], Settings[advisedKey]) = (null, "billing");
        Settings[advisedKey] = Assert.Throws<FormatException>(ReadAcl).Message.Split("such as ")[1].Split(' ')[0];
        Assert.Equal(["billing", "monitor"], ReadAcl()!.Select(static entry => entry.Identity.Id));
    }

    [Fact]
    public void Random_default_ACL_is_valid_or_rejected()
    {
        string[] parts = ["sasl", "digest", "x509:CN=a,O=b", ":", ":", ":r", ":cdrwa", ",", " ", "\0", "="];
        var random = new Random(1);
        for (int i = 0; i < 1000; i++)
        {
            string text = Settings["Coordination:Client:DefaultAcl"] = string.Concat(random.GetItems(parts, random.Next(6)));
            Assert.True(Record.Exception(() => AclDefaults.Validate(ReadAcl() ?? [], "acl")) is null or FormatException, text);
        }
    }

    private static async Task<IEnumerable<HealthReportEntry>> CheckHealthAsync(IHost host) =>
        (await host.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync()).Entries.Values;

    private IReadOnlyList<Acl>? ReadAcl() =>
        ClientSections.Of(Settings, null).Apply(new CoordinationClientOptions { ConnectionString = "/" }, null).DefaultAcl;

    private async Task ExpectProtectedLockAsync(IHost host)
    {
        await using var held = await host.Services.GetRequiredService<DistributedLockFactory>().Get("daily").AcquireAsync();
        Assert.Equal(SiloWithUsers.Protection, (await _billing.GetAclAsync(held.Path)).Entries);
    }

    private void Configure(bool isOrleans, string name = "Coordination") => Settings.AddCommandLine(
    [
        $"ConnectionStrings:{name}={(isOrleans ? server.Silo.GatewayConnectionString : server.Silo.ConnectionString)}{_root}",
        "Coordination:Client:Sasl:User=billing", "Coordination:Client:Sasl:Password=secret",
        "Coordination:Client:DefaultAcl=world:anyone:cdrwa", $"Coordination:Client:{name}:DefaultAcl:0=sasl:billing:cdrwa",
        $"Coordination:Client:{name}:DefaultAcl:1=sasl:monitor:r",
    ]);

    private void Register(bool isOrleans, string name = "Coordination")
    {
        if (isOrleans)
            _builder.AddCoordinationOrleansClient(name);
        else
            _builder.AddCoordinationClient(name);
    }
}
