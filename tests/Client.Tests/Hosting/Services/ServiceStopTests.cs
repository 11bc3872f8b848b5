using Coordination.Client.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using static Coordination.Client.Tests.Hosting.Services.Application;

namespace Coordination.Client.Tests.Hosting.Services;

/// <summary>How hosted services end. The exit code belongs to the whole process, so no other test runs beside these.</summary>
[Collection(ExclusiveCollection.Name)]
public sealed class ServiceStopTests : IAsyncLifetime
{
    private TestSilo _silo = null!;

    public async ValueTask InitializeAsync()
    {
        Environment.ExitCode = 0;
        _silo = await TestSilo.StartAsync();
    }

    public async ValueTask DisposeAsync()
    {
        Environment.ExitCode = 0;
        await _silo.DisposeAsync();
    }

    [Theory]
    [InlineData(Transport.Tcp)]
    [InlineData(Transport.Orleans)]
    public async Task Leader_and_partition_are_cancelled_while_a_job_finishes(Transport transport)
    {
        var finished = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var application = Create(
            transport, RunAsync, static options => options.ShutdownTimeout = TimeSpan.FromHours(1));
        await application.StartAsync();
        await application.UntilAsync(() => application[Leader] * application[Partition] * application[Job] > 0, "all work");

        var stopping = application.StopAsync();

        await application.UntilAsync(() => application[$"{Leader} ended"] * application[$"{Partition} ended"] > 0, "their end");
        Assert.False(stopping.IsCompleted);
        Assert.Equal(0, application[$"{Job} ended"]);
        finished.SetResult();
        await stopping;
        Assert.Equal((1, 1, 0), (application[Leader], application[Partition], Environment.ExitCode));

        async Task RunAsync(Application running, string kind, CancellationToken cancellationToken)
        {
            running.Count(kind);
            await finished.Task.WaitAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            running.Count($"{kind} ended");
        }
    }

    [Theory]
    [InlineData(Transport.Tcp, Leader)]
    [InlineData(Transport.Tcp, Partition)]
    [InlineData(Transport.Tcp, Job)]
    [InlineData(Transport.Orleans, Leader)]
    [InlineData(Transport.Orleans, Partition)]
    [InlineData(Transport.Orleans, Job)]
    public async Task Failure_that_stops_the_host_sets_the_exit_code(Transport transport, string failing)
    {
        await using var other = await CoordinationClient.ConnectAsync(_silo.ConnectionString);
        await other.EnsurePathAsync($"/{transport}");
        if (failing != Leader)
            await other.CreateAsync($"/{transport}/{failing}", "the data of another program");
        await using var application = Create(transport, failing == Leader ? FailAsLeaderAsync : WaitAsync);

        await application.StartAsync();
        await application.UntilAsync(() => application.IsStopping, "the stop");
        var failure = await Assert.ThrowsAnyAsync<Exception>(application.StopAsync);

        Assert.IsNotType<TimeoutException>(failure);
        Assert.Equal(1, Environment.ExitCode);
    }

    [Fact]
    public async Task Failure_keeps_the_exit_code_of_the_application()
    {
        Environment.ExitCode = 7;
        await using var application = Create(Transport.Tcp, FailAsLeaderAsync);

        await application.StartAsync();
        await application.UntilAsync(() => application.IsStopping, "the stop");
        await Assert.ThrowsAsync<InvalidOperationException>(application.StopAsync);

        Assert.Equal(7, Environment.ExitCode);
    }

    [Fact]
    public async Task Failure_that_the_host_ignores_sets_no_exit_code()
    {
        await using var application = Create(
            Transport.Tcp, FailAsLeaderAsync,
            static options => options.BackgroundServiceExceptionBehavior = BackgroundServiceExceptionBehavior.Ignore);
        await application.StartAsync();
        var leader = application.Services.GetServices<IHostedService>().OfType<LeaderElectedService>().Single();
        await application.UntilAsync(() => leader.ExecuteTask is { IsFaulted: true }, "the failure");

        await application.StopAsync();

        Assert.Equal(0, Environment.ExitCode);
    }

    private static Task WaitAsync(Application application, string kind, CancellationToken cancellationToken) =>
        kind == Job ? Task.CompletedTask : Task.Delay(Timeout.Infinite, cancellationToken);

    private static Task FailAsLeaderAsync(Application application, string kind, CancellationToken cancellationToken) =>
        kind == Leader ? throw new InvalidOperationException("a bug") : WaitAsync(application, kind, cancellationToken);

    private Application Create(
        Transport transport, Func<Application, string, CancellationToken, Task> work, Action<HostOptions>? configure = null) => new(
        transport, transport == Transport.Tcp ? _silo.ConnectionString : _silo.GatewayConnectionString, work,
        services => services.Configure<HostOptions>(options => configure?.Invoke(options)));
}
