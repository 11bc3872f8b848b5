using System.Collections.Concurrent;
using System.Diagnostics;
using System.Reflection;
using System.Text;
using Coordination.Client.Hosting;
using Coordination.Protocol;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans;
using Orleans.Configuration;
using Orleans.Hosting;
using Orleans.Runtime;
using Orleans.Serialization;
using Orleans.Storage;

namespace Coordination.Client.Tests.Providers;

/// <summary>The options of the providers.</summary>
public sealed class ConfigurationTests(Servers servers) : ProviderTest(servers)
{
    private const string Storage = "--Orleans:GrainStorage:Default:";

    [Fact]
    public async Task Documented_configuration_selects_all_providers()
    {
        string json = (await DocumentationPage.ReadCodeAsync(GrainLockTests.Page))["json"].Single()
            .Replace("zoo1:2181,zoo2:2181,zoo3:2181", HostAndPort(ServerKind.Silo) + Root);
        var settings = new ConfigurationBuilder().AddJsonStream(new MemoryStream(Encoding.UTF8.GetBytes(json))).Build()
            .AsEnumerable().Where(static setting => setting.Value is not null);
        var application = Own(new Application(static _ => { }, [.. settings.Select(static pair => $"--{pair.Key}={pair.Value}")]));

        await MembershipTests.InsertAsync(application.Members, MembershipTests.Silo(1));
        await application.Reminders.UpsertRow(ReminderTests.Reminder(GrainId.Create("job", "a"), "r"));
        await new StoredNote(application.Storage).WriteAsync("text");

        Assert.Equal(
            ["/orleans/clusters/shop-1/members", "/orleans/services/shop/reminders", "/orleans/services/shop/state"],
            (await LeavesAsync(Client(ServerKind.Silo), "/orleans")).Select(static path => string.Join('/', path.Split('/')[..5])));
    }

    [Fact]
    public async Task Orleans_client_accepts_the_documented_configuration()
    {
        string json = (await DocumentationPage.ReadCodeAsync(GrainLockTests.Page))["json"].Single()
            .Replace("zoo1:2181,zoo2:2181,zoo3:2181", HostAndPort(ServerKind.Silo) + Root);
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Configuration.AddJsonStream(new MemoryStream(Encoding.UTF8.GetBytes(json)));

        using var host = builder.UseOrleansClient().Build();

        Assert.Empty(await host.Services.GetRequiredService<Orleans.Messaging.IGatewayListProvider>().GetGateways());
    }

    [Fact]
    public void Unknown_key_is_reported()
    {
        var application = Own(new Application(
            silo => silo.UseCoordinationClustering().Services.AddSingleton<ICoordinationClient>(Client(ServerKind.Silo)),
            Storage + "ProviderType=Coordination", Storage + "maxstatesize=100", Storage + "RootPath=/staging"));

        foreach (var validator in application.Services.GetServices<IConfigurationValidator>()
            .Where(static validator => validator.GetType().Assembly == typeof(CoordinationProviderOptions).Assembly))
        {
            validator.ValidateConfiguration();
        }

        Assert.StartsWith(
            "Ignoring the unknown key Orleans:GrainStorage:Default:RootPath;", Assert.Single(application.Log.Warnings));
    }

    [Fact]
    public async Task First_read_and_write_of_a_state_trace_no_error()
    {
        using var test = new Activity("test").Start();
        var spans = new ConcurrentQueue<Activity>();
        using var listener = new ActivityListener
        {
            ShouldListenTo = static source => source.Name == CoordinationClient.ActivitySourceName,
            Sample = static (ref _) => ActivitySamplingResult.AllData,
            ActivityStopped = spans.Enqueue,
        };
        ActivitySource.AddActivityListener(listener);
        var note = new StoredNote(Own(Application.On(Client(ServerKind.Silo))).Storage);

        await note.ReadAsync();
        await note.WriteAsync("text");

        var own = spans.Where(span => span.TraceId == test.TraceId);
        Assert.Equal([ActivityStatusCode.Unset], own.Select(static span => span.Status).Distinct());
    }

    [Fact]
    public async Task Keys_select_the_client_and_the_serializer()
    {
        var client = Client(ServerKind.Silo);
        var application = Own(new Application(
            silo => silo.Services.AddKeyedSingleton<ICoordinationClient>("second", client)
                .AddKeyedSingleton<IGrainStorageSerializer>(
                    "binary", static (services, _) => new OrleansGrainStorageSerializer(services.GetRequiredService<Serializer>())),
            Storage + "ProviderType=Coordination", Storage + "ServiceKey=second", Storage + "SerializerKey=binary",
            Storage + "Root=/"));
        var note = new StoredNote(application.Storage);

        await note.WriteAsync("a\nb");

        Assert.Equal("a\nb", await note.ReadAsync());
        Assert.Contains("a\nb", (await client.GetDataAsync(Assert.Single(await LeavesAsync(client, "/services")))).Text);
    }

    [Theory]
    [InlineData("'Default': the application has no ICoordinationClient")]
    [InlineData("no ICoordinationClient has the ServiceKey 'k'", "ServiceKey=k")]
    [InlineData("either ConnectionString or ServiceKey", "ServiceKey=k", "ConnectionString=127.0.0.1:1")]
    [InlineData("ConnectionString is invalid", "ConnectionString=127.0.0.1:port")]
    [InlineData("ConnectionStrings:c is not configured", "ConnectionName=c")]
    [InlineData("no IGrainStorageSerializer has that key", "SerializerKey=s")]
    [InlineData("Root must be the path of a znode", "Root=orleans")]
    [InlineData("Root must be the path of a znode", "Root=/orleans/")]
    [InlineData("OperationTimeout must be positive", "OperationTimeout=00:00:00")]
    [InlineData("MaxStateSize must be positive", "MaxStateSize=0")]
    public async Task Invalid_options_fail_the_start(string expected, params string[] settings)
    {
        var client = Client(ServerKind.Silo);
        var application = Own(new Application(
            silo => silo.UseCoordinationClustering(static options => options.ServiceKey = 1)
                .Services.AddKeyedSingleton<ICoordinationClient>(1, client),
            [Storage + "ProviderType=Coordination", .. settings.Select(static setting => Storage + setting)]));

        Assert.Contains(expected, (await Assert.ThrowsAsync<OrleansConfigurationException>(application.StartAsync)).Message);
    }

    [Theory]
    [BothServers]
    public async Task Acl_protects_the_data_below_a_read_only_parent(ServerKind kind)
    {
        var stranger = Client(kind);
        await stranger.EnsurePathAsync("/apps/shop");
        await stranger.SetAclAsync("/", [Acl.ReadOnly]);
        await stranger.SetAclAsync("/apps", [Acl.ReadOnly]);
        var owner = Own(new CoordinationClient(Options(kind, Root) with { Credentials = [Credential.Digest("shop", "secret")] }));
        var application = Open(
            owner,
            static options => (options.Root, options.Acl) = ("/apps/shop", [new(Permissions.All, new Identity("auth", ""))]));
        var note = new StoredNote(application.Storage);
        await note.WriteAsync("first");
        await note.WriteAsync("second");
        await application.Reminders.UpsertRow(ReminderTests.Reminder(GrainId.Create("job", "a"), "r"));

        var other = Open(stranger, static options => options.Root = "/apps/shop");
        Assert.Contains("NoAuth", (await Assert.ThrowsAsync<OrleansException>(new StoredNote(other.Storage).ReadAsync)).Message);
        // A reminder that cannot be read must not look like one that was removed.
        await owner.SetAclAsync((await LeavesAsync(owner, "/apps/shop"))[0], [new(Permissions.Admin, new Identity("auth", ""))]);
        Assert.Contains("NoAuth", (await Assert.ThrowsAsync<OrleansException>(() => application.Reminders.ReadRows(0, 0))).Message);
        await note.ClearAsync();
    }

    [Theory]
    [InlineData("own", "", "digest")]
    [InlineData("other", "", "world")]
    [InlineData("own", "/moved", "world")]
    public async Task Only_the_connection_string_of_the_application_gets_its_login_and_ACL(string name, string move, string scheme)
    {
        string address = HostAndPort(ServerKind.Silo) + Root;
        Credential[] login = [Credential.Digest("shop", "secret")];
        var application = Own(new Application(
            silo => silo.UseCoordinationClustering().Services.AddCoordination("Name=own", options => options with
            {
                ConnectionString = options.ConnectionString + move,
                Credentials = login,
                DefaultAcl = [new(Permissions.All, new Identity("auth", ""))],
            }),
            $"--ConnectionStrings:own={address}/own", $"--ConnectionStrings:other={address}/other",
            Storage + "ProviderType=Coordination", Storage + $"ConnectionName={name}"));

        await new StoredNote(application.Storage).WriteAsync("text");

        var owner = Own(new CoordinationClient(Options(ServerKind.Silo, Root) with { Credentials = login }));
        string state = Assert.Single(await LeavesAsync(owner, $"/{name}/orleans"));
        Assert.Equal(scheme, Assert.Single((await owner.GetAclAsync(state)).Entries).Identity.Scheme);
    }

    [Theory]
    [InlineData("ConnectionName=own")]
    [InlineData("ConnectionString=SERVERS")]
    public async Task Connection_string_of_the_configuration_gets_the_configured_ACL(string setting)
    {
        string address = HostAndPort(ServerKind.Silo) + Root;
        var application = Own(new Application(
            static silo => silo.UseLocalhostClustering(), $"--ConnectionStrings:own={address}",
            "--Coordination:Client:DefaultAcl=ip:127.0.0.1:cdrwa", Storage + "ProviderType=Coordination",
            Storage + setting.Replace("SERVERS", address)));

        await new StoredNote(application.Storage).WriteAsync("text");

        var client = Client(ServerKind.Silo);
        string state = Assert.Single(await LeavesAsync(client, "/orleans"));
        Assert.Equal("ip", Assert.Single((await client.GetAclAsync(state)).Entries).Identity.Scheme);
    }

    [Fact]
    public async Task Connection_string_in_code_needs_its_own_ACL_if_the_configuration_has_one()
    {
        var failure = await Assert.ThrowsAsync<InvalidOperationException>(Create(acl: null).StartAsync);
        Assert.Contains("Coordination:Client:DefaultAcl does not apply to CoordinationClusteringOptions", failure.Message);
        await MembershipTests.InsertAsync(Create([Acl.Open]).Members, MembershipTests.Silo(1));

        Application Create(Acl[]? acl) => Own(new Application(
            silo => silo.UseCoordinationClustering(
                options => (options.ConnectionString, options.Acl) = (HostAndPort(ServerKind.Silo) + Root, acl)),
            "--Coordination:Client:DefaultAcl=sasl:shop:cdrwa"));
    }

    [Fact]
    public void Package_brings_no_grains_into_an_application()
    {
        var package = typeof(CoordinationClusteringOptions).Assembly;
        Assert.DoesNotContain(package.GetTypes(), typeof(IAddressable).IsAssignableFrom);
        var reached = new SortedSet<string>(StringComparer.Ordinal);
        Visit(package);
        Assert.Equal(["Coordination.Client", "Coordination.Protocol"], reached.Except(["Coordination.Client.Hosting"]));

        void Visit(Assembly assembly)
        {
            foreach (var name in assembly.GetReferencedAssemblies().Where(name => name.Name!.StartsWith("Coordination")))
            {
                if (reached.Add(name.Name!))
                    Visit(Assembly.Load(name));
            }
        }
    }
}
