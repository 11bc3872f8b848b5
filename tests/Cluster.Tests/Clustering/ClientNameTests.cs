using System.Text.Json.Nodes;
using Coordination.Client;
using Coordination.Grains;
using Coordination.Grains.Messages;
using Coordination.Protocol;

namespace Coordination.Cluster.Tests.Clustering;

/// <summary>The names of clients in the sessions and the history of every silo.</summary>
public sealed class ClientNameTests : IDisposable
{
    private readonly int[] _ports = [FreePort.Take(), FreePort.Take(), FreePort.Take()];
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false });

    private ClusterOptions Options => ClusterOptions.LongTimeouts with
    {
        Arguments = silo => ["--http-port", $"{_ports[silo]}", .. SiloOptions.AnonymousConsole],
    };

    public void Dispose() => _http.Dispose();

    [Fact]
    [Trait("Length", "long")]
    public async Task Every_silo_shows_a_name_also_after_the_session_has_moved()
    {
        await using var cluster = await EnsembleCluster.StartAsync(Options);
        await using var client = await ConnectAsync(new() { ConnectionString = string.Join(',', cluster.EndPoints) });
        var session = client.Session!;
        await client.CreateAsync("/before");
        string server = "";
        foreach (int silo in Enumerable.Range(0, 3))
            server = (string)(await WaitForNameAsync(silo, session.Id, ClientNames.Default))["server"]!;

        var stopped = cluster.Silos.Single(silo => silo.HostAndPort == server);
        Assert.Equal(0, await stopped.TerminateAsync(Wait.Timeout));
        await client.CreateAsync("/after");
        Assert.Same(session, client.Session);
        foreach (int silo in Enumerable.Range(0, 3).Where(silo => cluster.Silos[silo] != stopped))
        {
            await WaitForNameAsync(silo, session.Id, ClientNames.Default);
            foreach (string path in (string[])["/before", "/after"])
                Assert.Equal($"{ClientNames.Default} [] 127.0.0.1", await ReadLastAuthorAsync(silo, path));
        }
    }

    [Fact]
    [Trait("Length", "long")]
    public async Task Names_over_TCP_and_Orleans_survive_a_restart()
    {
        await using var cluster = await TestCluster.StartAsync(ClusterMode.Standalone, Options);
        await using var orleans = await OrleansClient.ConnectAsync(cluster, OrleansClient.UseShortTimeouts);
        var options = new CoordinationClientOptions { ConnectionString = cluster.Silos[0].HostAndPort };
        await using var socket = await ConnectAsync(options with { ClientName = "Büro 1" });
        await using var unnamed = await ConnectAsync(options with { ClientName = "" });
        await using var piped = await ConnectAsync(options.UseOrleans(orleans.Grains));
        var grains = await GrainSession.OpenAsync(orleans.Grains, 7, new SessionOpening(40_000));
        await socket.CreateAsync("/socket");
        await unnamed.CreateAsync("/unnamed");
        await piped.CreateAsync("/piped");
        await grains.Znode("/grains").CreateAsync(new ZnodeCreation(null, Protocol.CreateMode.Ephemeral));
        (long Id, string Name)[] sessions =
            [(socket.Session!.Id, "Büro 1"), (piped.Session!.Id, ClientNames.Default), (7, ClientNames.Default)];
        await CheckAsync();

        await cluster.Silos[0].KillAsync();
        await cluster.Silos[0].StartAgainAsync();
        await Wait.UntilAsync(() => OrleansClient.TryAsync(async () => Assert.True(await grains.KeepAliveAsync())));
        await CheckAsync();

        var successor = new GrainSession(orleans.Grains, grains.Ticket, new SessionOpening(40_000) { ClientName = "next" });
        Assert.True(await successor.AttachAsync());
        await successor.CloseAsync();
        Assert.Equal("next [] ", await ReadLastAuthorAsync(0, "/grains"));

        async Task CheckAsync()
        {
            foreach (var (id, name) in sessions)
                await WaitForNameAsync(0, id, name);
            Assert.Equal("Büro 1 [] 127.0.0.1", await ReadLastAuthorAsync(0, "/socket"));
            Assert.Equal(" [] 127.0.0.1", await ReadLastAuthorAsync(0, "/unnamed"));
            Assert.Equal($"{ClientNames.Default} [] ", await ReadLastAuthorAsync(0, "/piped"));
            Assert.Equal($"{ClientNames.Default} [] ", await ReadLastAuthorAsync(0, "/grains"));
        }
    }

    private static Task<CoordinationClient> ConnectAsync(CoordinationClientOptions options) => Wait.ForAsync(
        CoordinationClient.ConnectAsync(options with { SessionTimeout = TimeSpan.FromSeconds(40), RequestTimeout = Wait.Timeout }));

    private async Task<JsonNode> ReadAsync(int silo, string resource) =>
        JsonNode.Parse(await _http.GetStringAsync($"http://127.0.0.1:{_ports[silo]}/api/v1/{resource}"))!;

    private async Task<JsonNode> WaitForNameAsync(int silo, long id, string name)
    {
        JsonNode? session = null;
        await Wait.UntilAsync(
            async () =>
            {
                session = (await ReadAsync(silo, "sessions"))["sessions"]!.AsArray()
                    .SingleOrDefault(one => (string?)one!["id"] == $"0x{id:x}");
                return (string?)session?["clientName"] == name;
            },
            () => $"silo {silo} does not show the name {name} in {session}");
        return session!;
    }

    private async Task<string> ReadLastAuthorAsync(int silo, string path)
    {
        var change = (await ReadAsync(silo, $"history{path}"))["changes"]![0]!;
        return $"{change["clientName"]} {change["identities"]!.ToJsonString()} {change["address"]}";
    }
}
