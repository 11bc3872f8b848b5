using System.Diagnostics;
using System.Text;
using Coordination.Compatibility.Tests.Moving.Clients;
using Coordination.Compatibility.Tests.Moving.Models;
using Coordination.Compatibility.Tests.Moving.Servers;

namespace Coordination.Compatibility.Tests.Moving;

/// <summary>An ensemble is killed under load, and a silo takes over its addresses.</summary>
/// <remarks>Each client holds a lock, a leadership and an ephemeral znode below /held. Two of its sessions contend for another lock,
/// and set /rounds/NAME while they hold it. It copies /counter to /seen/NAME after each watch event, until the value is "end". It
/// fails if it loses a session, or if its lock has two holders.</remarks>
[Trait("Length", "long")]
public sealed class TakeoverTests : IAsyncLifetime
{
    private static readonly string[] s_names = ["kazoo", "java", "dotnet"];
    private static readonly TimeSpan s_maxRun = TimeSpan.FromMinutes(5);

    private readonly ZooKeeperEnsemble _ensemble = new(ZooKeeperEnsemble.Options);
    private readonly CancellationTokenSource _ending = new(s_maxRun);
    private TcpProxy[] _addresses = [];
    private Task[] _clients = [];

    public Task InitializeAsync()
    {
        _addresses = [.. _ensemble.Servers.Select(static server => new TcpProxy(server.ClientEndPoint))];
        return Task.CompletedTask;
    }

    public async Task DisposeAsync()
    {
        await _ending.CancelAsync();
        await Task.WhenAll(_clients).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        foreach (var address in _addresses)
            await address.DisposeAsync();
        await _ensemble.DisposeAsync();
    }

    [Fact]
    public async Task Clients_keep_sessions_locks_and_watches()
    {
        var leader = await _ensemble.FindLeaderAsync();
        await using var writer = await Migrate.HoldAsync(leader, "/counter");
        var reports = s_names.SelectMany(static name => new[] { $"/seen/{name}", $"/rounds/{name}" });
        foreach (string path in (string[])["/held", "/seen", "/rounds", .. reports])
            Assert.True((await writer.CreateAsync(path, [])).IsOk);
        StartClients();
        await ExpectClientsWorkAsync(writer);
        var held = await ReadHeldAsync(leader);
        Assert.Equal(5 * s_names.Length, held.Count);
        var counting = CountAsync(writer);
        await using var silo = Migrate.Follow(_ensemble);
        await Migrate.CatchUpAsync(silo, leader);
        Assert.StartsWith("the digests are equal at zxid", (await Migrate.ExpectAsync(0, silo, "verify", _ensemble.ConnectionString)).Text);

        await _ensemble.KillAsync();
        foreach (var address in _addresses)
            address.Redirect(silo.ClientEndPoint);
        await Migrate.ExpectAsync(0, silo, ["takeover", .. _ensemble.Folders]);

        await using var moved = await Migrate.MoveAsync(writer, silo);
        int acknowledged = await counting;
        Assert.InRange((await moved.ExistsAsync("/counter")).Value.Version, acknowledged, acknowledged + 1);
        await ExpectClientsWorkAsync(moved);
        Assert.Equal(held, await ReadHeldAsync(silo));
        await moved.SetDataAsync("/counter", "end"u8.ToArray());
        await Task.WhenAll(_clients);
    }

    private static async Task<List<KeyValuePair<string, string>>> ReadHeldAsync(SiloProcess server) =>
        [.. (await ServerDump.ReadAsync(server.ClientEndPoint, "/held")).Skip(1)];

    // Returns the last version that was acknowledged before the connection was lost.
    private static async Task<int> CountAsync(RawZooKeeperClient writer)
    {
        int version = 0;
        try
        {
            for (; ; await Task.Delay(10))
                version = (await writer.SetDataAsync("/counter", Encoding.UTF8.GetBytes($"{version}"))).Value.Version;
        }
        catch (ConnectionLostException)
        {
            return version;
        }
    }

    private void StartClients()
    {
        string servers = string.Join(',', _addresses.Select(static address => address.EndPoint));
        string folder = Path.Combine(RepositoryRoot.Path, "tests", "Compatibility.Tests", "Moving", "Clients");
        _clients =
        [
            RunAsync(new ProcessStartInfo("/usr/bin/python3", [Path.Combine(folder, "holder.py"), servers]), "python3-kazoo"),
            RunAsync(JavaProgram.StartInfo(Path.Combine(folder, "Holder.java"), [servers]), "default-jdk-headless"),
            new Holder(servers, _ending.Token).RunAsync(),
        ];

        Task RunAsync(ProcessStartInfo program, string package) =>
            ClientProgram.RunAsync(program, package, s_maxRun, static _ => Task.FromResult<string?>(null), _ending.Token);
    }

    // Each client has seen the current value, and its lock changes hands.
    private async Task ExpectClientsWorkAsync(RawZooKeeperClient reader)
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
}
