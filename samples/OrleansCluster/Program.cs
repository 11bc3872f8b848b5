using Coordination.Client;
using Coordination.Client.Hosting;
using Coordination.Client.Recipes;
using Coordination.Embedded;
using Orleans;
using Orleans.Configuration;
using Orleans.Hosting;
using Orleans.Runtime;

var builder = WebApplication.CreateBuilder(args);
builder.AddCoordinationServer();
builder.UseOrleans(silo => silo
    .UseCoordinationClustering()
    .UseCoordinationReminderService()
    .AddCoordinationGrainStorageAsDefault()
    // Shorter than Orleans' defaults, so that reminders and the loss of a copy show within seconds.
    .Configure<ReminderOptions>(reminders => reminders.MinimumReminderPeriod = TimeSpan.FromSeconds(1))
    .Configure<ClusterMembershipOptions>(membership => membership.ProbeTimeout = TimeSpan.FromSeconds(2)));

var schedule = CronSchedule.Parse("*/2 * * * * *");
builder.Services.AddRecurringJob<Report>(
    "/report", schedule, new DistributedJobOptions { MissedTicks = MissedTickPolicy.RunAll, KeptResults = 1000 });

var app = builder.Build();
app.MapPost("/counters/{name}", (string name, IGrainFactory grains) => grains.GetGrain<ICounterGrain>(name).AddAsync());
app.MapGet("/counters/{name}", (string name, IGrainFactory grains) => grains.GetGrain<ICounterGrain>(name).ReadAsync());
app.MapGet("/ticks", (ICoordinationClient client) => new DistributedJob(client, "/report", schedule).GetResultsAsync());
await app.RunAsync();

[GenerateSerializer]
public sealed record Counter(int Count = 0, int Reminders = 0);

public interface ICounterGrain : IGrainWithStringKey
{
    Task<Counter> AddAsync();

    Task<Counter> ReadAsync();
}

public sealed class CounterGrain([PersistentState("counter")] IPersistentState<Counter> counter) : Grain, ICounterGrain, IRemindable
{
    public async Task<Counter> AddAsync()
    {
        if (!counter.RecordExists)
            await this.RegisterOrUpdateReminder("count", TimeSpan.FromSeconds(2), TimeSpan.FromSeconds(2));
        return await WriteAsync(counter.State with { Count = counter.State.Count + 1 });
    }

    public Task<Counter> ReadAsync() => Task.FromResult(counter.State);

    public Task ReceiveReminder(string reminderName, TickStatus status) =>
        WriteAsync(counter.State with { Reminders = counter.State.Reminders + 1 });

    private async Task<Counter> WriteAsync(Counter next)
    {
        try
        {
            counter.State = next;
            await counter.WriteStateAsync();
            return next;
        }
        catch
        {
            // The write may have been applied or not. The next activation reads the state again.
            DeactivateOnIdle();
            throw;
        }
    }
}

public sealed class Report(ILogger<Report> logger) : IRecurringJob
{
    public Task RunAsync(JobTick tick, CancellationToken cancellationToken)
    {
        logger.LogInformation("Report of {Time:HH:mm:ss} with the token {Token}", tick.Time, tick.FencingToken);
        return Task.CompletedTask;
    }
}
