using System.Diagnostics;
using Coordination.Client.Recipes;
using Coordination.Grains;
using Coordination.Grains.Messages;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans;
using Orleans.Runtime;
using ErrorCode = Coordination.Protocol.ErrorCode;

namespace Coordination.Client.Tests.ThroughGrains;

/// <summary>The errors of calls that bypass the session's connection.</summary>
public sealed class DirectCallTests(Servers servers) : ClientTest(servers)
{
    private readonly Servers _servers = servers;

    [Fact]
    public async Task Leader_leads_again_after_a_write_with_the_ticket_of_a_moved_session()
    {
        var grains = _servers.Silo.Grains;
        await using var session = await OrleansSession.OpenAsync(
            grains, static options => options with { SessionTimeout = TimeSpan.FromSeconds(40) });
        var moved = await GrainSession.OpenAsync(grains, Random.Shared.NextInt64(1, long.MaxValue), new SessionOpening(40_000));
        var ticket = moved.Ticket;
        Assert.True(await moved.AttachAsync());
        Task WriteAsync() => grains.GetGrain<IZnodeGrain>(NewPath()).CreateAsync(new ZnodeCreation(null), ticket);
        Assert.Equal(ErrorCode.SessionMoved, (await Assert.ThrowsAsync<ZnodeException>(WriteAsync)).Code);

        Assert.True(await LeadsAgainAsync(session.Client, WriteAsync));
        await moved.CloseAsync();
    }

    [Theory]
    [InlineData(ServerKind.Grains, typeof(SiloUnavailableException), true)]
    [InlineData(ServerKind.Grains, typeof(TimeoutException), true)]
    [InlineData(ServerKind.Grains, typeof(InvalidOperationException), false)]
    [InlineData(ServerKind.Silo, typeof(TimeoutException), false)]
    public async Task Leader_survives_only_the_exceptions_of_its_transport(ServerKind kind, Type exception, bool survives)
    {
        await using var client = await ConnectAsync(kind);

        Assert.Equal(survives, await LeadsAgainAsync(client, () => throw (Exception)Activator.CreateInstance(exception)!));
    }

    [Fact]
    public async Task Invalid_count_is_not_retried()
    {
        await using var session = await OrleansSession.OpenAsync(_servers.Silo.Grains);

        await Assert.ThrowsAsync<ArgumentException>(() => session.TakeNumbersAsync("counter", 0));
    }

    [Fact]
    [Trait("Length", "long")]
    public async Task Counter_waits_for_the_start_and_for_a_restart_and_fails_after_its_limit()
    {
        await using var silo = await TestSilo.StartAsync();
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.AddCoordinationOrleansClient(silo.GatewayConnectionString);
        using var host = builder.Build();
        var session = host.Services.GetRequiredService<OrleansSession>();
        var early = session.TakeNumbersAsync("counter", 1);
        await host.StartAsync();
        long first = (await early).First;
        var direct = await GrainSession.OpenAsync(host.Services.GetRequiredService<IClusterClient>(), 1, new(40_000));
        await silo.StopAsync();

        var watch = Stopwatch.StartNew();
        foreach (var taking in (Task[])[session.TakeNumbersAsync("counter", 1), direct.TakeNumbersAsync("counter", 1)])
        {
            var failure = await Assert.ThrowsAsync<ZnodeException>(() => Wait.ForAsync(taking));
            Assert.Equal((ErrorCode.ConnectionLoss, "counter"), (failure.Code, failure.Path));
            Assert.True(watch.Elapsed > TimeSpan.FromSeconds(29), $"{watch.Elapsed}");
        }
        using var cancellation = new CancellationTokenSource(Wait.Short);
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => session.TakeNumbersAsync("counter", 1, cancellation.Token));

        Task<NumberBlock>[] waiting = [session.TakeNumbersAsync("counter", 1), direct.TakeNumbersAsync("counter", 1)];
        await silo.RestartAsync();
        Assert.All(await Task.WhenAll(waiting), block => Assert.True(block.First > first));
        await host.StopAsync();
    }

    private static async Task<bool> LeadsAgainAsync(ICoordinationClient client, Func<Task> failingWork)
    {
        using var stop = new CancellationTokenSource();
        int leads = 0;
        var leading = new LeaderSelector(client, NewPath())
            .LeadRepeatedlyAsync((_, _) => ++leads == 1 ? failingWork() : stop.CancelAsync(), stop.Token);
        await Wait.ForAsync(Task.WhenAny(leading));
        return leads == 2;
    }
}
