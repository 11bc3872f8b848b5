using System.Net;
using System.Reflection;
using System.Reflection.Emit;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using Orleans.Configuration;
using Orleans.Hosting;
using Orleans.Local.Tests.Grains;
using Orleans.Local.Tests.Hosting;
using Orleans.Runtime;

namespace Orleans.Local.Tests;

public sealed class HostingTests
{
    private static readonly TimeSpan _limit = TimeSpan.FromSeconds(30);

    [Fact]
    public async Task Hosts_on_one_machine_share_no_ports_and_no_grains()
    {
        await using LocalHost first = await LocalHost.StartAsync();
        await using LocalHost second = await LocalHost.StartAsync();
        Task hold = first.Grains.GetGrain<ITurnGrain>(1).HoldAsync();

        Assert.False(await second.Grains.GetGrain<ITurnGrain>(1).IsHeldAsync().WaitAsync(_limit));

        await first.Grains.GetGrain<ITurnGrain>(1).ReleaseAsync();
        await hold;
    }

    [Fact]
    public async Task Start_fails_if_Orleans_uses_its_own_listener()
    {
        IServiceCollection original = new ServiceCollection().AddOrleans(static _ => { });
        await using LocalHost host = new(change: services => services
            .Add(original.Where(static service => service.ServiceType == typeof(IConnectionListenerFactory)))
            .Configure<EndpointOptions>(static endpoints => endpoints.SiloListeningEndpoint = new(IPAddress.Loopback, 0)));

        var failure = await Assert.ThrowsAsync<OrleansConfigurationException>(() => host.StartAsync());

        Assert.Contains("another listener", failure.Message);
    }

    [Fact]
    public void Missing_hosted_service_of_Orleans_is_rejected()
    {
        IServiceCollection services = new ServiceCollection().AddOrleans(static _ => { }).RemoveAll<IHostedService>();

        var failure = Assert.Throws<OrleansConfigurationException>(() => services.AddLocalOrleans(static _ => { }));

        Assert.Contains("hosted service", failure.Message);
    }

    [Fact]
    public async Task Grains_of_other_assemblies_are_not_run()
    {
        await using LocalHost host = new(static options => options.GrainAssemblies.Clear());

        Assert.Throws<ArgumentException>(() => host.Grains.GetGrain<ITurnGrain>(1));
    }

    [Fact]
    public async Task Grains_without_generated_code_are_rejected_by_name()
    {
        var assembly = AssemblyBuilder.DefineDynamicAssembly(new("Ungenerated"), AssemblyBuilderAccess.Run);
        assembly.DefineDynamicModule("Ungenerated").DefineType("SomeGrain", TypeAttributes.Public, typeof(Grain)).CreateType();
        await using LocalHost host = new(options => options.GrainAssemblies.Add(assembly));

        var rejection = Assert.Throws<OrleansConfigurationException>(() => host.Grains);

        Assert.Contains("Ungenerated", rejection.Message);
    }

    [Fact]
    public async Task Response_timeout_uses_the_clock_of_the_services()
    {
        ManualTimeProvider time = new();
        await using LocalHost host = await LocalHost.StartAsync(
            static options => options.ResponseTimeout = TimeSpan.FromMinutes(20), time);
        ITurnGrain grain = host.Grains.GetGrain<ITurnGrain>(1);
        Task hold = grain.HoldAsync();
        while (!await grain.IsHeldInterleavedAsync()) await Task.Yield();

        time.Advance(TimeSpan.FromMinutes(19));
        Assert.True(await grain.IsHeldInterleavedAsync());
        Assert.False(hold.IsCompleted);
        time.Advance(TimeSpan.FromMinutes(2));

        await Assert.ThrowsAsync<TimeoutException>(() => hold.WaitAsync(_limit));
        await grain.ReleaseAsync();
    }

    [Fact]
    public async Task Requests_above_the_limit_are_rejected()
    {
        // Orleans also counts a call for a moment after its response, so the limit leaves room for the calls that poll.
        const int MaxRequests = 20;
        await using LocalHost host = await LocalHost.StartAsync(static options =>
        {
            options.MaxEnqueuedRequestsHardLimit = MaxRequests;
            options.ShutdownTimeout = TimeSpan.FromMilliseconds(100);
        });
        ITurnGrain grain = host.Grains.GetGrain<ITurnGrain>(1);
        _ = grain.HoldAsync();
        while (!await grain.IsHeldInterleavedAsync()) await Task.Yield();
        Task[] waiting = [.. Enumerable.Range(0, 2 * MaxRequests).Select(_ => grain.IsHeldAsync())];

        await Assert.ThrowsAsync<LimitExceededException>(() => Task.WhenAny(waiting).Unwrap().WaitAsync(_limit));
    }

    [Trait("Length", "long")]
    [Fact]
    public async Task Idle_grains_are_deactivated()
    {
        await using LocalHost host = await LocalHost.StartAsync(
            static options => options.CollectionAge = options.CollectionQuantum = TimeSpan.FromMilliseconds(200));
        ITurnGrain grain = host.Grains.GetGrain<ITurnGrain>(1);
        Guid first = await grain.GetActivationAsync();

        Guid next = first;
        for (int attempt = 0; attempt < 30 && next == first; attempt++)
        {
            await Task.Delay(TimeSpan.FromSeconds(1));
            next = await grain.GetActivationAsync();
        }

        Assert.NotEqual(first, next);
    }

    [Fact]
    public async Task Stop_ends_after_the_shutdown_timeout()
    {
        await using LocalHost host = await LocalHost.StartAsync(
            static options => options.ShutdownTimeout = TimeSpan.FromMilliseconds(100));
        ITurnGrain grain = host.Grains.GetGrain<ITurnGrain>(1);
        _ = grain.HoldAsync();
        while (!await grain.IsHeldInterleavedAsync()) await Task.Yield();

        // The default deactivation timeout of the grain is 30 seconds.
        await host.StopAsync().WaitAsync(TimeSpan.FromSeconds(15));
    }

    [Theory]
    [MemberData(nameof(InvalidOptions))]
    public async Task Invalid_options_are_rejected(Action<LocalOrleansOptions> configure)
    {
        await using LocalHost host = new(configure);

        Assert.Throws<OrleansConfigurationException>(() => host.Grains);
    }

    public static TheoryData<Action<LocalOrleansOptions>> InvalidOptions() =>
    [
        new(static options => options.ResponseTimeout = TimeSpan.Zero),
        new(static options => options.ResponseTimeout = Timeout.InfiniteTimeSpan),
        new(static options => options.CollectionAge = TimeSpan.Zero),
        new(static options => options.CollectionQuantum = TimeSpan.FromDays(30)),
        new(static options => options.MinimumReminderPeriod = TimeSpan.Zero),
        new(static options => options.MaxEnqueuedRequestsHardLimit = 0),
    ];
}
