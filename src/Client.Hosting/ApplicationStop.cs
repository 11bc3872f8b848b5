using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;

namespace Coordination.Client.Hosting;

/// <summary>The two phases of a stop. All jobs and workers share them, because the host stops one service at a time, and none may
/// take new work meanwhile.</summary>
internal sealed class ApplicationStop : IDisposable
{
    // The end of the shutdown timeout is for cancelled work to return, and for the other services to stop.
    private static readonly TimeSpan _maxReserve = TimeSpan.FromSeconds(5);

    // For services without a host.
    private readonly CancellationTokenSource _stopping = new();
    private readonly CancellationTokenSource _cancelled = new();
    private readonly CancellationTokenRegistration _registration;
    private readonly TimeSpan _drainTimeout;
    private int _hasBegun;

    public ApplicationStop(IServiceProvider services)
    {
        _drainTimeout = services.GetService<IOptions<CoordinationHostOptions>>()?.Value.DrainTimeout ?? DefaultTimeout(services);
        Stopping = services.GetService<IHostApplicationLifetime>()?.ApplicationStopping ?? _stopping.Token;
        _registration = Stopping.Register(Begin);
    }

    /// <summary>No new work starts.</summary>
    /// <remarks>It is the application's own token, and not a linked one. Work that observes that token can end before a linked one
    /// is cancelled, and its cancellation would then count as a failure.</remarks>
    internal CancellationToken Stopping { get; }

    /// <summary>Running work must end.</summary>
    internal CancellationToken Cancelled => _cancelled.Token;

    internal static void Register(IServiceCollection services)
    {
        services.TryAddSingleton<ApplicationStop>();
        ServiceSupervisor.Register(services);
    }

    public void Dispose() => _registration.Dispose();

    internal void Begin()
    {
        if (Interlocked.Exchange(ref _hasBegun, 1) != 0)
            return;
        _stopping.Cancel();
        _ = CancelLaterAsync();
    }

    private static TimeSpan DefaultTimeout(IServiceProvider services)
    {
        if (HostSettings.ShutdownTimeout(services) is not { Ticks: >= 0 } all)
            return Timeout.InfiniteTimeSpan;
        return all > 2 * _maxReserve ? all - _maxReserve : all / 2;
    }

    // With CancelAfter, an exception of the work's own callback would end the process.
    private async Task CancelLaterAsync()
    {
        await Task.Delay(_drainTimeout).ConfigureAwait(false);
        await _cancelled.CancelAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }
}
