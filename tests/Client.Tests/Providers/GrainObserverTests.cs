using System.Threading.Channels;
using Coordination.Grains;
using Coordination.Grains.Messages;
using Microsoft.Extensions.DependencyInjection;
using Orleans;
using Orleans.Hosting;

namespace Coordination.Client.Tests.Providers;

/// <summary>A grain of an application that passes itself as the observer of a session.</summary>
[Collection(ServersCollection.Name)]
[Trait("Length", "long")]
public sealed class GrainObserverTests(Servers servers)
{
    [Fact]
    public async Task Events_are_calls_of_the_current_activation()
    {
        await using var session = await OrleansSession.OpenAsync((await servers.GetOrleansClientAsync()).Grains);
        var events = Channel.CreateUnbounded<Guid?>();
        await using var application = new Application(silo =>
            silo.UseDevelopmentClustering(primarySiloEndpoint: null).Services.AddSingleton(session).AddSingleton(events));
        await application.StartAsync();
        string path = ClientTest.NewPath();
        var grain = application.Grains.GetGrain<IObservingGrain>(path);

        var first = await grain.SubscribeAndLeaveAsync();
        // The second activation must not add another subscription.
        await Wait.UntilAsync(async () => await grain.SubscribeAndLeaveAsync() != first);
        await session.Client.CreateAsync(path);
        var receiver = await Wait.ForAsync(events.Reader.ReadAsync().AsTask());
        Assert.Equal(await grain.UnsubscribeAsync(), receiver);

        await session.Client.DeleteAsync(path);
        await Wait.AssertPendingAsync(events.Reader.ReadAsync().AsTask());
    }
}

public interface IObservingGrain : IGrainWithStringKey
{
    Task<Guid> SubscribeAndLeaveAsync();

    Task<Guid> UnsubscribeAsync();
}

/// <summary>Reports each event with its activation, or with null if the event runs outside the grain.</summary>
public sealed class ObservingGrain(OrleansSession session, Channel<Guid?> events) : Grain, IObservingGrain, IZnodeObserver
{
    private readonly Guid _activation = Guid.NewGuid();

    public async Task<Guid> SubscribeAndLeaveAsync()
    {
        await session.Znode(this.GetPrimaryKeyString()).SubscribeAsync(this);
        DeactivateOnIdle();
        return _activation;
    }

    public async Task<Guid> UnsubscribeAsync()
    {
        await session.Znode(this.GetPrimaryKeyString()).UnsubscribeAsync(this);
        return _activation;
    }

    public Task ZnodeChangedAsync(ZnodeEvent znodeEvent) =>
        events.Writer.WriteAsync(TaskScheduler.Current == TaskScheduler.Default ? null : _activation).AsTask();
}
