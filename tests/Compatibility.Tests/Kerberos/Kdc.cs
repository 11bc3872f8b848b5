using System.Diagnostics;
using System.Runtime.InteropServices;
using Coordination.Client;
using Coordination.Client.Connecting;

namespace Coordination.Compatibility.Tests.Kerberos;

/// <summary>A KDC of MIT Kerberos on the loopback interface, with its own krb5.conf. EXAMPLE.TEST trusts OTHER.TEST.</summary>
public sealed class Kdc : IAsyncLifetime
{
    public const string Realm = "EXAMPLE.TEST";
    public const string Server = $"zookeeper/localhost@{Realm}";
    public const string WebServer = $"HTTP/localhost@{Realm}";
    public const string Alice = $"alice@{Realm}";
    public const string HBase = $"hbase/node1.example.test@{Realm}";
    public const string Carol = $"carol@{OtherRealm}";

    private const string OtherRealm = "OTHER.TEST";
    private const string Packages = "krb5-kdc krb5-admin-server krb5-user";

    private readonly TemporaryDirectory _folder = new();
    private readonly Lazy<Task> _starting;
    private CancellationTokenSource _stopping = new();
    private Task _running = Task.CompletedTask;

    public Kdc() => _starting = new(CreateAsync);

    /// <summary>Makes a program use only this KDC.</summary>
    public Dictionary<string, string> Environment => new()
    {
        ["KRB5_CONFIG"] = PathOf("krb5.conf"),
        ["KRB5_KDC_PROFILE"] = PathOf("kdc.conf"),
        ["KRB5RCACHEDIR"] = _folder.Path,
        ["KRB5CCNAME"] = $"FILE:{PathOf("no-tickets")}",
        ["KRB5_CLIENT_KTNAME"] = $"FILE:{PathOf("no-keytab")}",
        ["JAVA_TOOL_OPTIONS"] = $"-Djava.security.krb5.conf={PathOf("krb5.conf")}",
    };

    /// <summary>Starts the KDC for the first test. A missing program skips that test, but would fail a fixture.</summary>
    public Task StartAsync() => _starting.Value;

    public string PathOf(string name) => _folder.Combine(name);

    public string KeytabOf(string principal) => PathOf($"{principal.Split('/', '@')[0]}.keytab");

    public KerberosCredential CredentialOf(string principal) => new() { Principal = principal, Keytab = KeytabOf(principal) };

    public string JaasSection(string name, string principal) =>
        $"{name} {{ com.sun.security.auth.module.Krb5LoginModule required useKeyTab=true storeKey=true useTicketCache=false\n"
        + $"  keyTab=\"{KeytabOf(principal)}\" principal=\"{principal}\"; }};\n";

    /// <returns>The path of a new file.</returns>
    public string Write(string text)
    {
        string path = PathOf($"{Guid.NewGuid():N}.conf");
        File.WriteAllText(path, text);
        return path;
    }

    /// <summary>Adds a principal, and writes its keytab.</summary>
    public async Task AddAsync(string principal, params string[] options)
    {
        await AdministerAsync(principal, ["addprinc", "-randkey", .. options]);
        await ChangeKeyAsync(principal, KeytabOf(principal));
    }

    /// <summary>Gives a principal a new key, and adds it to a keytab.</summary>
    public Task ChangeKeyAsync(string principal, string keytab) => AdministerAsync(principal, ["ktadd", "-k", keytab]);

    public Task KinitAsync(string principal, string cache, params string[] options) =>
        RunAsync("kinit", [.. options, "-c", cache, "-kt", KeytabOf(principal), principal]);

    public Task<bool> HasValidTicketAsync(string cache) => SucceedsAsync(RunAsync("klist", ["-s", cache]));

    /// <summary>Starts a silo that accepts the tickets of a principal.</summary>
    public Task<SiloProcess> StartSiloAsync(string principal, params string[] arguments) => SiloProcess.StartAsync(new SiloOptions
    {
        Environment = Environment,
        Arguments = ["--kerberos-principal", principal, "--kerberos-keytab", KeytabOf(principal), .. arguments],
    });

    public ProcessStartInfo Configure(ProcessStartInfo program)
    {
        foreach (var (name, value) in Environment)
            program.Environment[name] = value;
        return program;
    }

    public async Task StopAsync()
    {
        await _stopping.CancelAsync();
        await _running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    public async Task StartAgainAsync()
    {
        _stopping = new CancellationTokenSource();
        _running = ClientProgram.RunAsync(
            StartInfo("krb5kdc", ["-n", "-r", Realm, "-r", OtherRealm]), Packages, TimeSpan.FromHours(1),
            static _ => Task.FromResult<string?>(null), _stopping.Token);
        await Wait.UntilAsync(async () => _running.IsCompleted || await SucceedsAsync(KinitAsync(Alice, "MEMORY:probe")));
        Assert.False(_running.IsCompleted, $"{_running.Exception}");
    }

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        _folder.Dispose();
    }

    /// <summary>Begins a login of Alice with the client's code.</summary>
    internal Task<GssapiLogin> BeginLoginAsync(string service = Server) =>
        KerberosTickets.Of(CredentialOf(Alice)).BeginLoginAsync(service, "localhost", default);

    /// <summary>Creates the first token of a login of Alice.</summary>
    internal async Task<byte[]> CreateTokenAsync(string service = Server)
    {
        using var login = await BeginLoginAsync(service);
        return login.FirstToken;
    }

    private static async Task<bool> SucceedsAsync(Task run)
    {
        try
        {
            await run;
            return true;
        }
        catch (InvalidOperationException)
        {
            return false;
        }
    }

    [DllImport("libc", EntryPoint = "setenv")]
    private static extern int SetVariable(
        [MarshalAs(UnmanagedType.LPUTF8Str)] string name, [MarshalAs(UnmanagedType.LPUTF8Str)] string value, int replaces);

    private async Task CreateAsync()
    {
        SkipException.ThrowIf(!OperatingSystem.IsLinux(), "Kerberos is supported only on Linux");
        WriteConfiguration($"127.0.0.1:{FreePort.Take()}");
        // For the library in this process, which does not see the variables of .NET.
        foreach (var (name, value) in Environment)
            Assert.Equal(0, SetVariable(name, value, 1));
        foreach (string realm in (string[])[Realm, OtherRealm])
        {
            await RunAsync("kdb5_util", ["-r", realm, "create", "-s", "-P", "the master key"]);
            await RunAsync("kadmin.local", ["-r", realm, "addprinc", "-pw", "the trust", $"krbtgt/{Realm}@{OtherRealm}"]);
        }
        foreach (string principal in (string[])[Server, WebServer, Alice, HBase, Carol])
            await AddAsync(principal);
        // A key for another service in the keytab must not admit its tickets.
        await ChangeKeyAsync(WebServer, KeytabOf(Server));
        await StartAgainAsync();
    }

    // Clients find the name of 127.0.0.1 in /etc/hosts. Neither a realm nor a KDC is looked up.
    private void WriteConfiguration(string address)
    {
        File.WriteAllText(PathOf("krb5.conf"), $$"""
            [libdefaults]
              default_realm = {{Realm}}
              dns_lookup_kdc = false
              dns_lookup_realm = false
              dns_uri_lookup = false
              udp_preference_limit = 1
            [domain_realm]
              localhost = {{Realm}}
            [realms]
            {{ForRealms(_ => $"kdc = {address}")}}
            """);
        File.WriteAllText(PathOf("kdc.conf"), $$"""
            [kdcdefaults]
              kdc_listen = {{address}}
              kdc_tcp_listen = {{address}}
            [logging]
              default = FILE:{{PathOf("kdc.log")}}
            [realms]
            {{ForRealms(realm => $"database_name = {PathOf(realm)}\nkey_stash_file = {PathOf(realm)}.stash")}}
            """);

        static string ForRealms(Func<string, string> lines) =>
            string.Concat(((string[])[Realm, OtherRealm]).Select(realm => $"{realm} = {{\n{lines(realm)}\n}}\n"));
    }

    private Task AdministerAsync(string principal, string[] command) =>
        RunAsync("kadmin.local", ["-r", principal.Split('@')[1], .. command, principal]);

    private Task<string> RunAsync(string program, string[] arguments) =>
        ClientProgram.RunAsync(StartInfo(program, arguments), Packages, Wait.Timeout);

    // Only the PATH of root has /usr/sbin.
    private ProcessStartInfo StartInfo(string program, string[] arguments) =>
        Configure(new ProcessStartInfo(File.Exists($"/usr/sbin/{program}") ? $"/usr/sbin/{program}" : program, arguments));
}

/// <summary>The tests that share the KDC. No other test runs meanwhile, because setting a variable is not thread-safe.</summary>
[CollectionDefinition(nameof(Kdc), DisableParallelization = true)]
public sealed class KdcCollection : ICollectionFixture<Kdc>;
