using System.Diagnostics;
using Coordination.Client;
using Coordination.Compatibility.Tests.Kerberos;
using Coordination.Compatibility.Tests.Moving.Models;

namespace Coordination.Compatibility.Tests.Moving.Clients;

/// <summary>kazoo, the Java client and the .NET client at work while their servers are replaced.</summary>
/// <remarks>Each client holds a lock, a leadership and an ephemeral znode below /held. Two of its sessions contend for another
/// lock, and set /rounds/NAME while they hold it. It copies /counter to /seen/NAME after each watch event, until the value is
/// "end". It fails if it loses a session, or if its lock has two holders.</remarks>
internal sealed class Holders : IAsyncDisposable
{
    private static readonly string[] s_names = ["kazoo", "java", "dotnet"];
    private static readonly TimeSpan s_maxRun = TimeSpan.FromMinutes(5);

    private readonly CancellationTokenSource _ending = new(s_maxRun);
    private Task[] _clients = [];

    public int SessionSeconds { get; init; } = 40;

    public static async Task<List<KeyValuePair<string, string>>> ReadHeldAsync(SiloProcess server)
    {
        List<KeyValuePair<string, string>> held = [.. (await ServerDump.ReadAsync(server.ClientEndPoint, "/held")).Skip(1)];
        Assert.Equal(5 * s_names.Length, held.Count);
        return held;
    }

    /// <summary>Starts the clients, and waits until they work.</summary>
    /// <param name="writer">Has created /counter.</param>
    /// <param name="servers">The connection string.</param>
    /// <param name="acl">The ACL of the other znodes.</param>
    /// <param name="kdc">The KDC with which the clients log in as Alice; null for no login.</param>
    public async Task StartAsync(RawZooKeeperClient writer, string servers, IReadOnlyList<AclEntry> acl, Kdc? kdc = null)
    {
        var reports = s_names.SelectMany(static name => new[] { $"/seen/{name}", $"/rounds/{name}" });
        foreach (string path in (string[])["/held", "/seen", "/rounds", .. reports])
            Assert.True((await writer.CreateAsync(path, [], acl: acl)).IsOk);
        string folder = Path.Combine(RepositoryRoot.Path, "tests", "Compatibility.Tests", "Moving", "Clients");
        var kazoo = new ProcessStartInfo("/usr/bin/python3", [Path.Combine(folder, "holder.py"), servers]);
        var java = JavaProgram.StartInfo(Path.Combine(folder, "Holder.java"), [servers]);
        kazoo.Environment["SESSION_SECONDS"] = java.Environment["SESSION_SECONDS"] = $"{SessionSeconds}";
        if (kdc is not null)
        {
            await kdc.KinitAsync(Kdc.Alice, kdc.PathOf("holder.tickets"));
            kdc.Configure(kazoo).Environment["KRB5CCNAME"] = kdc.PathOf("holder.tickets");
            kazoo.ArgumentList.Add("GSSAPI");
            string jaas = kdc.Write(kdc.JaasSection("Client", Kdc.Alice));
            kdc.Configure(java).ArgumentList.Insert(0, $"-Djava.security.auth.login.config={jaas}");
        }
        var options = new CoordinationClientOptions
        {
            ConnectionString = servers,
            SessionTimeout = TimeSpan.FromSeconds(SessionSeconds),
            Kerberos = kdc?.CredentialOf(Kdc.Alice),
        };
        var dotnet = new Holder(options, _ending.Token);
        _clients = [RunAsync(kazoo, "python3-kazoo"), RunAsync(java, "default-jdk-headless"), dotnet.RunAsync()];
        await ExpectWorkAsync(writer);
    }

    /// <summary>Checks that each client has seen the current value, and that its lock changes hands.</summary>
    public async Task ExpectWorkAsync(RawZooKeeperClient reader)
    {
        byte[] counter = (await reader.GetDataAsync("/counter")).Value.Data!;
        foreach (var (name, client) in s_names.Zip(_clients))
        {
            int rounds = (await reader.ExistsAsync($"/rounds/{name}")).Value.Version;
            await Wait.UntilAsync(
                async () => client.IsCompleted || ((await reader.GetDataAsync($"/seen/{name}")).Value.Data.SequenceEqual(counter)
                    && (await reader.ExistsAsync($"/rounds/{name}")).Value.Version > rounds + 4),
                name);
            Assert.False(client.IsCompleted, $"{name}: {client.Exception}");
        }
    }

    /// <summary>Ends the clients, and checks that they have lost nothing.</summary>
    public async Task EndAsync(RawZooKeeperClient writer)
    {
        await writer.SetDataAsync("/counter", "end"u8.ToArray());
        await Task.WhenAll(_clients);
    }

    public async ValueTask DisposeAsync()
    {
        await _ending.CancelAsync();
        await Task.WhenAll(_clients).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private Task<string> RunAsync(ProcessStartInfo program, string package) =>
        ClientProgram.RunAsync(program, package, s_maxRun, static _ => Task.FromResult<string?>(null), _ending.Token);
}
