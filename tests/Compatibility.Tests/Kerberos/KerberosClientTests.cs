using System.Diagnostics;
using Coordination.Client;
using Coordination.WebConsole.Servers;

namespace Coordination.Compatibility.Tests.Kerberos;

/// <summary>The tickets of the .NET client and the tool.</summary>
[Collection(nameof(Kdc))]
[Trait("Length", "long")]
public sealed class KerberosClientTests(Kdc kdc)
{
    [Fact]
    public async Task Sessions_survive_the_expiry_of_tickets()
    {
        const string principal = $"brief@{Kdc.Realm}";
        await kdc.StartAsync();
        await kdc.AddAsync(principal, "-maxlife", "5 seconds");
        await using var silo = await kdc.StartSiloAsync(Kdc.Server);
        await using var proxy = new TcpProxy(silo.ClientEndPoint);
        string cache = kdc.PathOf("brief.tickets");
        await using var withKeytab = await KerberosClient.ConnectAsync($"{proxy.EndPoint}", kdc.CredentialOf(principal));
        await kdc.KinitAsync(principal, cache);
        await using var withCache = await KerberosClient.ConnectAsync($"{proxy.EndPoint}", new() { TicketCache = cache });
        var sessions = (withKeytab.Session!.Id, withCache.Session!.Id);

        await Wait.UntilAsync(async () => !await kdc.HasValidTicketAsync(cache));
        await Wait.UntilAsync(
            async () =>
            {
                // The library accepts a ticket during the second in which it expires.
                await ReconnectAsync(proxy, withKeytab);
                return withCache.ConnectFailure?.Contains("Ticket expired") == true;
            });
        Assert.Equal(principal, await withKeytab.ReadIdAsync());
        await kdc.KinitAsync(principal, cache);
        Assert.Equal(principal, await withCache.ReadIdAsync());
        Assert.Equal(sessions, (withKeytab.Session!.Id, withCache.Session!.Id));
    }

    [Fact]
    public async Task Session_survives_a_stopped_KDC_and_a_new_key_of_the_server()
    {
        const string service = $"changing/localhost@{Kdc.Realm}";
        await kdc.StartAsync();
        await kdc.AddAsync(service);
        await using var silo = await kdc.StartSiloAsync(service);
        await using var proxy = new TcpProxy(silo.ClientEndPoint);
        var credential = kdc.CredentialOf(Kdc.Alice) with { ServicePrincipal = "changing/_HOST" };
        await using var client = await KerberosClient.ConnectAsync($"{proxy.EndPoint}", credential);
        long session = client.Session!.Id;

        await kdc.StopAsync();
        Task<CoordinationClient> starting;
        try
        {
            await ReconnectAsync(proxy, client);
            starting = KerberosClient.ConnectAsync(silo.HostAndPort, credential with { Principal = null });
            await Wait.AssertPendingAsync(starting);
        }
        finally
        {
            await kdc.StartAgainAsync();
        }
        await using var late = await starting;
        Assert.Equal(Kdc.Alice, await late.ReadIdAsync());

        File.Delete(kdc.KeytabOf(service));
        await kdc.ChangeKeyAsync(service, kdc.KeytabOf(service));
        await ReconnectAsync(proxy, client);
        await silo.ExpectOutputAsync("has an old key");
        Assert.Equal((Kdc.Alice, session), (await client.ReadIdAsync(), client.Session!.Id));
    }

    [Fact]
    public async Task New_client_replaces_an_old_ticket_of_its_process()
    {
        const string service = $"replaced/localhost@{Kdc.Realm}";
        await kdc.StartAsync();
        await kdc.AddAsync(service);
        await using var silo = await kdc.StartSiloAsync(service);
        var credential = kdc.CredentialOf(Kdc.Alice) with { ServicePrincipal = service };
        await using var first = await KerberosClient.ConnectAsync(silo.HostAndPort, credential);
        File.Delete(kdc.KeytabOf(service));
        await kdc.ChangeKeyAsync(service, kdc.KeytabOf(service));
        await using var second = await KerberosClient.ConnectAsync(silo.HostAndPort, credential);
        await silo.ExpectOutputAsync("has an old key");
        Assert.Equal(Kdc.Alice, await second.ReadIdAsync());
    }

    [Fact]
    public async Task Expired_session_loses_its_locks_while_logins_hang()
    {
        const string service = $"hanging/localhost@{Kdc.Realm}";
        await kdc.StartAsync();
        await kdc.AddAsync(service);
        await using var silo = await kdc.StartSiloAsync(service);
        await using var proxy = new TcpProxy(silo.ClientEndPoint);
        await using var client = await CoordinationClient.ConnectAsync(new CoordinationClientOptions
        {
            ConnectionString = $"{proxy.EndPoint}",
            Kerberos = kdc.CredentialOf(Kdc.Alice) with { ServicePrincipal = service },
            SessionTimeout = TimeSpan.FromSeconds(5),
            ConnectTimeout = TimeSpan.FromSeconds(2),
            InitialConnectTimeout = Wait.Timeout,
            LongestRetryDelay = TimeSpan.FromMilliseconds(200),
        });
        await client.CreateAsync("/lock", CreateOptions.Ephemeral);
        // Opening a pipe blocks until it has a writer.
        File.Delete(kdc.KeytabOf(service));
        await ClientProgram.RunAsync(new ProcessStartInfo("mkfifo", [kdc.KeytabOf(service)]), "coreutils", Wait.Timeout);
        proxy.Cut();
        await using var other = await CoordinationClient.ConnectAsync(
            new CoordinationClientOptions { ConnectionString = silo.HostAndPort });
        await Wait.UntilAsync(async () => await other.ExistsAsync("/lock") is null);
    }

    [Fact]
    public async Task Tool_logs_in_or_names_the_cause()
    {
        await kdc.StartAsync();
        await using var silo = await kdc.StartSiloAsync(Kdc.Server, "--session-require-client-sasl-auth", "true");
        string cache = kdc.PathOf("tool.tickets");
        await kdc.KinitAsync(Kdc.Carol, cache);
        await ExpectAsync(0, "zookeeper", $"KRB5CCNAME={cache} coordination ls / --kerberos");
        await ExpectAsync(0, "zookeeper", $"COORDINATION_CLIENT_KEYTAB={kdc.KeytabOf(Kdc.HBase)} coordination ls /");
        await ExpectAsync(5, "no ticket for 127.0.0.1: No Kerberos credentials", "coordination ls / --kerberos");
        await ExpectAsync(5, "the keytab missing is missing", "coordination ls / --keytab missing");
        string alice = $"coordination ls / --keytab {kdc.KeytabOf(Kdc.Alice)}";
        await ExpectAsync(5, "has no key for bob", $"{alice} --principal bob");
        await ExpectAsync(5, "not found in Kerberos database", $"{alice} --service-principal none/_HOST");
        await ExpectAsync(5, "a rejected ticket", $"{alice} --service-principal {Kdc.WebServer}");
        await ExpectAsync(2, "--sasl cannot be combined", $"{alice} --sasl anna:secret");

        async Task ExpectAsync(int exitCode, string text, string line)
        {
            string variables = string.Concat(kdc.Environment.Select(static pair => $"export {pair.Key}={pair.Value}\n"));
            var run = await ToolRun.RunShellAsync(silo.HostAndPort, variables + line);
            string output = run.Text + run.Error;
            Assert.True(run.ExitCode == exitCode && output.Contains(text), $"{line}: {run.ExitCode} {output}");
        }
    }

    [Fact]
    public void Visitors_of_the_console_do_not_get_the_principal_of_its_operator()
    {
        var options = new CoordinationClientOptions { ConnectionString = "localhost", Kerberos = new() };
        var users = new RemoteUsers(options, "secret", static _ => null, new HashSet<string>());
        Assert.Null(users.OptionsFor(null).Kerberos);
    }

    [Fact]
    public void Contradictory_options_are_rejected()
    {
        var options = new CoordinationClientOptions { ConnectionString = "localhost", Kerberos = new() };
        Assert.Contains("combined with Sasl", ErrorOf(options with { Sasl = new("anna", "secret") }));
        Assert.Contains("both a Keytab", ErrorOf(options with { Kerberos = new() { Keytab = "a", TicketCache = "b" } }));
        Assert.Contains("empty or invalid", ErrorOf(options with { Kerberos = new() { Principal = "" } }));

        static string ErrorOf(CoordinationClientOptions options) => Assert.Throws<ArgumentException>(options.Validate).Message;
    }

    // A read is repeated on the next connection.
    private static async Task ReconnectAsync(TcpProxy proxy, CoordinationClient client)
    {
        proxy.Cut();
        await client.ExistsAsync("/");
    }
}
