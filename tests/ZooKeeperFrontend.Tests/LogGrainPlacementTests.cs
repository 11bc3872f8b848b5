using System.Collections.Concurrent;
using System.Net;
using System.Text;
using Coordination.Grains;
using Coordination.Grains.LogAccess;
using Coordination.Hosting;
using Coordination.Hosting.Modes;
using Coordination.Hosting.Options;
using Coordination.Server.LogGrain;
using Microsoft.Extensions.DependencyInjection;
using Orleans;
using Orleans.Hosting;
using Orleans.Runtime;
using Orleans.Runtime.Placement;
using Orleans.Serialization;
using Orleans.Serialization.Invocation;

namespace Coordination.ZooKeeperFrontend.Tests;

/// <summary>Orleans prefers the silo with the least load. Here that is always the observer, without any chance.</summary>
[Trait("Length", "long")]
public sealed class LogGrainPlacementTests
{
    private readonly ConcurrentQueue<Call> _calls = [];
    private readonly int _observerPort = FreePort.Take();
    private readonly int _clientPort = FreePort.Take();
    private readonly int _observerClientPort = FreePort.Take();

    [Fact]
    public async Task Log_grain_moves_to_a_participant_although_the_observer_has_less_load()
    {
        await using var database = await PostgresServer.StartAsync();
        await using var observer = await StartAsync(database, "observer", _observerPort, _observerClientPort);
        await observer.Orleans.GetRequiredService<IGrainFactory>().GetGrain<ILogGrain>(0).ReadTailAsync();

        await using var participant = await StartAsync(database, "participant", FreePort.Take(), _clientPort);

        await using var client = await RawZooKeeperClient.ConnectAsync(new IPEndPoint(IPAddress.Loopback, _clientPort));
        await using var other = await RawZooKeeperClient.ConnectAsync(new IPEndPoint(IPAddress.Loopback, _observerClientPort));
        // A term begins with a write, unless only one silo has writes.
        await Wait.UntilAsync(async () =>
            (await other.SetDataAsync("/", [1])).IsOk && (await client.SetDataAsync("/", [1])).IsOk
            && participant.Services.GetRequiredService<TermDriver>().IsWriter);
    }

    [Fact]
    public async Task Forwarded_sequential_create_passes_the_sequencer_grain_and_its_row_the_log_grain()
    {
        await using var database = await PostgresServer.StartAsync();
        await using var follower = await StartAsync(database, "observer", _observerPort, _observerClientPort);
        await using var writer = await StartAsync(database, "participant", FreePort.Take(), _clientPort);
        await using var own = await RawZooKeeperClient.ConnectAsync(new IPEndPoint(IPAddress.Loopback, _clientPort));
        await using var other = await RawZooKeeperClient.ConnectAsync(new IPEndPoint(IPAddress.Loopback, _observerClientPort));
        var sealer = writer.Services.GetRequiredService<MessageSealer>();

        // The first writes take turns, and the first ones of a term pass the log grain.
        await Wait.UntilAsync(async () =>
        {
            Assert.True((await own.SetDataAsync("/", [1])).IsOk);
            string prefix = $"/{Guid.NewGuid():N}-";
            Assert.True((await other.CreateAsync(prefix, [], CreateMode.PersistentSequential)).IsOk);
            return _calls.Any(call => call.Grain == WriteSequencerGrain.TypeName && Contains(call.Message, prefix))
                && _calls.Any(call => call.Grain == "log" && Contains(call.Reply, $"{prefix}0000"));
        });

        byte[] rows = [1];
        Assert.Same(rows, writer.Orleans.GetRequiredService<DeepCopier>().Copy(Response.FromResult(rows))!.Result);

        await Assert.ThrowsAsync<InvalidOperationException>(() => writer.Orleans.GetRequiredService<IGrainFactory>()
            .GetGrain<IWriteSequencerGrain>(SiloAddress.New(IPAddress.Loopback, 1, 1).ToParsableString()).KeepAliveAsync());

        bool Contains(byte[]? message, string text) =>
            sealer.OpenInPlace(message?.ToArray(), out _)?.Span.IndexOf(Encoding.UTF8.GetBytes(text)) >= 0;
    }

    private Task<Hosting.RunningSilo> StartAsync(PostgresServer database, string role, int siloPort, int clientPort)
    {
        string[] arguments =
        [
            "--database", database.ConnectionString, "--peer-type", role, "--log-grain", "true", "--silo-lease", "120000",
            "--http-port", "0", "--client-port", $"{clientPort}", "--silo-port", $"{siloPort}", "--gateway-port", "0",
        ];
        var values = OptionSources.Read(arguments, new Dictionary<string, string>(), []).Configuration;
        var setup = new SiloSetup(SiloOptionsReader.Read(values))
        {
            ConfigureOrleans = services =>
            {
                services.AddPlacementDirector<ResourceOptimizedPlacement>(_ => new Director(_observerPort));
                services.AddSingleton<IIncomingGrainCallFilter>(new CallRecorder(_calls));
            },
        };
        return Hosting.RunningSilo.StartAsync(setup, SiloMode.Select, default);
    }

    private sealed record Call(string Grain, byte[] Message, byte[]? Reply);

    private sealed class CallRecorder(ConcurrentQueue<Call> calls) : IIncomingGrainCallFilter
    {
        public async Task Invoke(IIncomingGrainCallContext context)
        {
            // Receivers decrypt the arrays in place.
            object? argument = context.Request.GetArgumentCount() == 1 ? context.Request.GetArgument(0) : null;
            byte[]? message = (argument as byte[])?.ToArray();
            await context.Invoke();
            if (message is not null)
                calls.Enqueue(new Call(context.TargetId.Type.ToString()!, message, (context.Result as byte[])?.ToArray()));
        }
    }

    private sealed class Director(int preferredPort) : IPlacementDirector
    {
        public Task<SiloAddress> OnAddActivation(PlacementStrategy strategy, PlacementTarget target, IPlacementContext context)
        {
            var silos = context.GetCompatibleSilos(target);
            return Task.FromResult(IPlacementDirector.GetPlacementHint(target.RequestContextData, silos)
                ?? silos.Single(silo => silo.Endpoint.Port == preferredPort));
        }
    }
}
