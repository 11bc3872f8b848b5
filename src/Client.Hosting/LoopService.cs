using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Coordination.Client.Hosting;

/// <summary>Runs recipes until the application stops, or one of them fails.</summary>
internal abstract class LoopService(IServiceScopeFactory scopes, IHostApplicationLifetime? lifetime) : BackgroundService
{
    protected abstract IEnumerable<Func<CancellationToken, Task>> Loops { get; }

    protected sealed override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        // Services that the work uses can stop before this one. The exceptions that this causes are not failures of the work.
        using var stopping = CancellationTokenSource.CreateLinkedTokenSource(
            stoppingToken, lifetime?.ApplicationStopping ?? CancellationToken.None);
        await Task.WhenAll(Loops.Select(loop => RunAsync(loop, stopping))).ConfigureAwait(false);
    }

    protected async Task InScopeAsync(Func<IServiceProvider, Task> work)
    {
        var scope = scopes.CreateAsyncScope();
        await using var disposal = scope.ConfigureAwait(false);
        await work(scope.ServiceProvider).ConfigureAwait(false);
    }

    private static async Task RunAsync(Func<CancellationToken, Task> loop, CancellationTokenSource stopping)
    {
        try
        {
            await loop(stopping.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (stopping.IsCancellationRequested)
        {
            // The application stops.
        }
        catch (ObjectDisposedException disposed) when (disposed.ObjectName == nameof(CoordinationClient))
        {
            // The application stops, and has stopped its Orleans client before this service.
        }
        catch
        {
            // The host sees the error, such as a missing permission, only when the other loops have ended.
            await stopping.CancelAsync().ConfigureAwait(false);
            throw;
        }
    }
}
