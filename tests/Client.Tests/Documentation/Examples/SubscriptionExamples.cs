using Coordination.Grains;
using Coordination.Grains.Messages;
using Coordination.Protocol;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Orleans;
using Orleans.Runtime;

namespace Coordination.Client.Tests.Documentation.Examples;

/// <summary>A direct subscription with the ticket of an <see cref="OrleansSession"/>.</summary>
[Trait("Length", "long")]
public sealed class SubscriptionExamples
{
    [Fact]
    public async Task Subscriber_follows_its_znode_across_the_end_of_its_session()
    {
        await using var silo = await TestSilo.StartAsync();
        await using var writer = await CoordinationClient.ConnectAsync($"{silo.ConnectionString}/billing");
        await writer.EnsurePathAsync("/plan");
        await writer.SetDataAsync("/plan", "first");
        var log = new RecordedLog();
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Logging.AddProvider(log);
        builder.AddCoordinationOrleansClient($"{silo.GatewayConnectionString}/billing");
        builder.Services.AddHostedService<PlanSubscriber>();
        using var host = builder.Build();
        await Wait.ForAsync(host.StartAsync());
        await ExpectPlanAsync("first");
        await writer.SetDataAsync("/plan", "second");
        await ExpectPlanAsync("second");

        var session = host.Services.GetRequiredService<OrleansSession>();
        var (ticket, ended) = (await session.GetTicketAsync(), session.Ended);
        await new GrainSession(host.Services.GetRequiredService<IClusterClient>(), ticket).CloseAsync();
        await Wait.UntilAsync(() => ended.IsCancellationRequested);

        foreach (string plan in (string[])["third", "fourth", "fifth"])
        {
            await writer.SetDataAsync("/plan", plan);
            await ExpectPlanAsync(plan);
        }
        await Wait.ForAsync(host.StopAsync());

        // The wait is shorter than the period of the renewal, which would hide a subscription that has ended.
        Task ExpectPlanAsync(string plan) => Wait.UntilAsync(
            () => log.Messages.Contains($"The plan is {plan}"), () => string.Join('\n', log.Warnings));
    }

    // example: subscriber
    private sealed class PlanSubscriber(
        OrleansSession session, [FromKeyedServices("coordination")] IClusterClient grains, ILogger<PlanSubscriber> logger)
        : BackgroundService, IZnodeObserver
    {
        // An event has no data, and one of the type None stands for missed events. So read the znode after each event.
        public Task ZnodeChangedAsync(ZnodeEvent change) => ReadAsync(change.Zxid);

        protected override async Task ExecuteAsync(CancellationToken stoppingToken)
        {
            await session.Client.ConnectedAsync(stoppingToken);
            var plan = grains.GetGrain<IZnodeGrain>("/billing/plan"); // The key includes the root, /billing.
            var observer = grains.CreateObjectReference<IZnodeObserver>(this); // Orleans does not keep this object alive.
            while (!stoppingToken.IsCancellationRequested)
            {
                using var ended = CancellationTokenSource.CreateLinkedTokenSource(session.Ended, stoppingToken);
                var pause = TimeSpan.FromMinutes(2); // A subscription lasts five minutes.
                try
                {
                    await ReadAsync(await plan.SubscribeAsync(observer, await session.GetTicketAsync(stoppingToken)));
                }
                catch (Exception failure) when (failure is ICoordinationError or OrleansException or TimeoutException)
                {
                    logger.LogWarning(failure, "Cannot subscribe to the plan; retrying");
                    pause = TimeSpan.FromSeconds(1);
                }
                await Task.Delay(pause, ended.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }

        private async Task ReadAsync(long zxid)
        {
            session.Saw(zxid); // The session's silo can be behind the grain's silo.
            logger.LogInformation("The plan is {Plan}", (await session.Client.GetDataAsync("/plan")).Text);
        }
    }
    // end
}
