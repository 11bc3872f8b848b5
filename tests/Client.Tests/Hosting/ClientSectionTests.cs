using System.Text;
using Coordination.Client.Hosting;
using Coordination.Client.Tests.Security;
using Coordination.Protocol;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans.Hosting;

namespace Coordination.Client.Tests.Hosting;

/// <summary>No registration ignores a setting of the section <c>Coordination:Client</c> that protects the application.</summary>
public sealed class ClientSectionTests(SiloWithUsers server) : IClassFixture<SiloWithUsers>
{
    private const string Login = """ "Sasl": { "User": "billing", "Password": "secret" } """;
    private const string DefaultAcl = """ "DefaultAcl": [ "sasl:billing:cdrwa", "sasl:monitor:r" ] """;
    private const string Key = "billing";

    private readonly string _root = ClientTest.NewPath();

    public static TheoryData<string> CallsWithServersInCode => ["services", "keyed", "orleans", "session", "client"];

    [Theory]
    [InlineData("Name=Coordination", null)]
    [InlineData("Name=ConnectionStrings:Coordination", null)]
    [InlineData("Name=Coordination", Key)]
    public async Task Named_connection_string_gets_the_login_and_the_ACL(string reference, string? key)
    {
        var builder = CreateBuilder($$""" {{Login}}, "Coordination": { {{DefaultAcl}} } """);
        if (key is null)
            builder.Services.AddCoordination(reference);
        else
            builder.Services.AddKeyedCoordination(key, reference);
        using var host = builder.Build();
        await host.StartAsync();

        var client = host.Services.GetRequiredKeyedService<ICoordinationClient>(key);
        await client.EnsurePathAsync("/conf");

        Assert.Equal(SiloWithUsers.Protection, (await client.GetAclAsync("/conf")).Entries);
        await host.StopAsync();
    }

    [Theory]
    [MemberData(nameof(CallsWithServersInCode))]
    public async Task Servers_in_code_fail_the_start_if_the_section_has_a_login_or_an_ACL(string call)
    {
        foreach (string setting in (string[])[Login, DefaultAcl, """ "Kerberos": { "Principal": "billing" } """])
        {
            var builder = CreateBuilder(setting);
            await using var own = RegisterInCode(builder, call, static options => options);
            using var host = builder.Build();
            var failure = await Assert.ThrowsAsync<InvalidOperationException>(() => host.StartAsync());
            Assert.StartsWith($"Coordination:Client:{setting.Split('"')[1]} does not apply to Add", failure.Message);
        }
    }

    [Theory]
    [MemberData(nameof(CallsWithServersInCode))]
    public async Task Servers_in_code_never_receive_the_login_of_the_section(string call)
    {
        var builder = CreateBuilder($"{Login}, {DefaultAcl}");
        await using var own = RegisterInCode(builder, call, static options => options with { DefaultAcl = [Acl.Open] });
        using var host = builder.Build();
        await host.StartAsync();

        var client = host.Services.GetRequiredKeyedService<ICoordinationClient>(call == "keyed" ? Key : null);

        Assert.DoesNotContain(await client.WhoAmIAsync(), static identity => identity.Scheme == "sasl");
        await host.StopAsync();
    }

    [Fact]
    public async Task Servers_in_code_fail_the_start_if_the_section_of_their_key_has_a_login()
    {
        var builder = CreateBuilder($$""" "{{Key}}": { {{Login}} } """);
        builder.Services.AddKeyedCoordination(Key, server.Silo.ConnectionString);
        using var host = builder.Build();
        var failure = await Assert.ThrowsAsync<InvalidOperationException>(() => host.StartAsync());
        Assert.StartsWith("Coordination:Client:billing:Sasl does not apply", failure.Message);
    }

    [Fact]
    public async Task Bare_number_is_rejected_for_each_duration()
    {
        var durations = typeof(CoordinationClientOptions).GetProperties().Where(static key => key.PropertyType == typeof(TimeSpan));
        Assert.NotEmpty(durations);
        foreach (string name in durations.Select(static key => key.Name))
            await Key_without_an_effect_fails_the_start($"\"{name}\": 15", $"{name} must have hours, minutes and seconds");
    }

    [Theory]
    [InlineData(""" "DefaultAcls": [ "sasl:billing:r" ] """, "DefaultAcls is an unknown key; did you mean DefaultAcl?")]
    [InlineData(""" "sessiontimout": "00:00:09" """, "sessiontimout is an unknown key; did you mean SessionTimeout?")]
    [InlineData(""" "Sals": { "User": "a", "Password": "secret" } """, "Sals is an unknown key; did you mean Sasl?")]
    [InlineData(""" "Sasl": { "User": "a", "Pasword": "secret" } """, "Sasl:Pasword is an unknown key; did you mean Password?")]
    [InlineData(""" "Tls": { "TargetHots": "a" } """, "Tls:TargetHots is an unknown key; did you mean TargetHost?")]
    [InlineData(""" "Other": { "DefaultAcls": "a" } """, "Other:DefaultAcls is an unknown key; did you mean DefaultAcl?")]
    [InlineData(""" "Other": { "MaxWaiting": 1, "Inner": { "MaxWaiting": 1 } } """, "Other:Inner is an unknown key")]
    [InlineData(""" "Tls": { "ClientCertificates": [ "a.pfx" ] } """, "Tls:ClientCertificates is an unknown key")]
    [InlineData(""" "Credentials": [ { "Scheme": "digest", "Data": "a:secret" } ] """, "Credentials is an unknown key. Use Sasl")]
    [InlineData(""" "ConnectionString": "other:2181" """, "ConnectionString is an unknown key. Put the servers")]
    [InlineData(""" "Tls": true """, "Tls is a section, and takes no value")]
    [InlineData(""" "Sasl": "a:secret" """, "Sasl is a section, and takes no value. Instead, set its keys: Password, User")]
    [InlineData(""" "Other": { "Kerberos": true } """, "Other:Kerberos is a section, and takes no value")]
    [InlineData(""" "Tls": { } """, "Tls is empty")]
    [InlineData(""" "SessionTimeout": { "Seconds": 9 } """, "SessionTimeout is a section, but must be a single value")]
    public async Task Key_without_an_effect_fails_the_start(string setting, string message)
    {
        Action<HostApplicationBuilder>[] registrations =
        [
            static builder => builder.AddCoordinationClient("Coordination"),
            static builder => builder.AddKeyedCoordinationClient("Coordination"),
            static builder => builder.AddCoordinationOrleansClient("Coordination"),
            static builder => builder.Services.AddCoordination("unused:1"),
        ];
        foreach (var register in registrations)
        {
            var builder = CreateBuilder(setting);
            register(builder);
            using var host = builder.Build();
            var failure = await Assert.ThrowsAsync<FormatException>(() => host.StartAsync());
            Assert.StartsWith($"Coordination:Client:{message}", failure.Message);
            Assert.DoesNotContain("secret", failure.Message);
        }
    }

    [Fact]
    public void Known_keys_apply_in_any_case_and_beside_the_sections_of_other_clients()
    {
        var builder = CreateBuilder("""
            "maxwaiting": 7, "DisableHealthChecks": true, "Unused": { }, "Other": { "MaxWaiting": 8, "Sasl": null },
            "Kerberos": { "Keytab": "a" }, "Tls": { "TargetHost": "b", "CertificateChainPolicy": { "RevocationMode": "Offline" } }
            """);

        var options = ClientSections.Of(builder.Configuration, "Coordination").Apply(server.Stranger(""), configure: null);

        Assert.Equal((7, "a", "b"), (options.MaxWaiting, options.Kerberos!.Keytab, options.Tls!.TargetHost));
        Assert.Equal("Offline", $"{options.Tls.CertificateChainPolicy!.RevocationMode}");
    }

    private HostApplicationBuilder CreateBuilder(string section)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        string json = $$"""{ "Coordination": { "Client": { {{section}} } } }""";
        builder.Configuration.AddJsonStream(new MemoryStream(Encoding.UTF8.GetBytes(json)));
        builder.Configuration["ConnectionStrings:Coordination"] = server.Silo.ConnectionString + _root;
        return builder;
    }

    // Returns the client if the application must dispose it.
    private CoordinationClient? RegisterInCode(
        HostApplicationBuilder builder, string call, Func<CoordinationClientOptions, CoordinationClientOptions> configure)
    {
        switch (call)
        {
            case "services":
                builder.Services.AddCoordination(server.Silo.ConnectionString, configure);
                return null;
            case "keyed":
                builder.Services.AddKeyedCoordination(Key, server.Silo.ConnectionString, (_, options) => configure(options));
                return null;
            case "orleans":
                builder.AddCoordinationOrleansClient(server.Silo.GatewayConnectionString, configure);
                return null;
            case "session":
                builder.UseOrleansClient(orleans => orleans
                    .UseStaticClustering(System.Net.IPEndPoint.Parse(server.Silo.GatewayConnectionString))
                    .Configure<Orleans.Configuration.ClusterOptions>(static ids => ids.ClusterId = ids.ServiceId = "coordination"));
                builder.Services.AddOrleansSession(configure);
                return null;
            default:
                var client = new CoordinationClient(configure(server.Stranger("")));
                builder.Services.AddCoordination(client);
                return client;
        }
    }
}
