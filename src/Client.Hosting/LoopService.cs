using Coordination.Client.Diagnostics;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;

namespace Coordination.Client.Hosting;

/// <summary>Runs recipes from the start of the application until it stops, or one of them fails.</summary>
internal abstract class LoopService(IServiceProvider services) : BackgroundService, IHostedLifecycleService
{
    private readonly ApplicationStop _stop = services.GetRequiredService<ApplicationStop>();

    protected IServiceProvider Services => services;

    /// <summary>Each takes no new work after its first token, and cancels running work with its second.</summary>
    protected abstract IEnumerable<Func<CancellationToken, CancellationToken, Task>> Loops { get; }

    public Task StartingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    // The host calls this before it stops any service, so the work still has its session and the services that it uses.
    public async Task StoppingAsync(CancellationToken cancellationToken)
    {
        _stop.Begin();
        // A signal has done this already, but IHost.StopAsync would do it only after the wait. Work may observe that token.
        services.GetService<IHostApplicationLifetime>()?.StopApplication();
        if (ExecuteTask is { } running)
            await running.WaitAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    protected sealed override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        BackgroundRequests.Begin();
        await WaitForStartAsync(stoppingToken).ConfigureAwait(false);
        if (stoppingToken.IsCancellationRequested || _stop.Stopping.IsCancellationRequested)
            return;
        using var cancelled = CancellationTokenSource.CreateLinkedTokenSource(stoppingToken, _stop.Cancelled);
        await Task.WhenAll(Loops.Select(loop => RunAsync(loop, cancelled))).ConfigureAwait(false);
    }

    protected async Task InScopeAsync(Func<IServiceProvider, Task> work)
    {
        var scope = services.CreateAsyncScope();
        await using var disposal = scope.ConfigureAwait(false);
        await work(scope.ServiceProvider).ConfigureAwait(false);
    }

    // A later service can still fail the start, such as a migration. Work that runs without it would use up its attempts.
    private async Task WaitForStartAsync(CancellationToken stoppingToken)
    {
        bool waits = services.GetService<IOptions<CoordinationHostOptions>>()?.Value.WaitForApplicationStarted ?? true;
        if (!waits || services.GetService<IHostApplicationLifetime>() is not { } lifetime)
            return;
        using var any = CancellationTokenSource.CreateLinkedTokenSource(lifetime.ApplicationStarted, _stop.Stopping, stoppingToken);
        await Task.Delay(Timeout.Infinite, any.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private async Task RunAsync(Func<CancellationToken, CancellationToken, Task> loop, CancellationTokenSource cancelled)
    {
        try
        {
            await loop(_stop.Stopping, cancelled.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (_stop.Stopping.IsCancellationRequested || cancelled.IsCancellationRequested)
        {
            // The application stops.
        }
        catch (ObjectDisposedException disposed) when (disposed.ObjectName == nameof(CoordinationClient))
        {
            // The application has disposed its client before this service.
        }
        catch
        {
            // The host sees the error, such as a missing permission, only when the other loops have ended.
            await cancelled.CancelAsync().ConfigureAwait(false);
            throw;
        }
    }
}
