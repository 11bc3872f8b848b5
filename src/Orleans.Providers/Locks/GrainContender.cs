using Coordination.Client;
using Coordination.Client.Recipes;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Orleans;
using Orleans.Runtime;

namespace Coordination.Providers.Locks;

/// <summary>A grain as a contender for one lock.</summary>
internal sealed partial class GrainContender
{
    private const int MaxHolderLength = 512;

    private readonly GrainId _grain;
    private readonly string _path;
    private readonly Func<GrainLock, Task>? _onLost;
    private readonly ILogger _logger;

    public GrainContender(IGrainBase grain, string path, GrainLockOptions? options)
    {
        ArgumentNullException.ThrowIfNull(grain);
        var context = grain.GrainContext;
        (_grain, _path, _onLost) = (context.GrainId, path, options?.OnLost);
        _logger = context.ActivationServices.GetRequiredService<ILogger<GrainLock>>();
        Client = RegisteredClient.Get(context.ActivationServices, options?.ServiceKey, $"The lock {path}");
        string holder = $"{context.GrainId} on {context.Address.SiloAddress}";
        Lock = new DistributedLock(Client, path, holder[..Math.Min(holder.Length, MaxHolderLength)])
        {
            LockDelay = options?.LockDelay ?? TimeSpan.Zero,
        };
        Activation = GrainActivation.Of(grain);
    }

    public ICoordinationClient Client { get; }

    public DistributedLock Lock { get; }

    public GrainActivation Activation { get; }

    /// <summary>Releases the lock, and notifies the grain unless it has released the lock itself or is deactivated.</summary>
    public async Task EndAsync(GrainLock held)
    {
        // Without a connection the release takes long, and the callback must not wait for it.
        var releasing = held.ReleaseAsync();
        try
        {
            if (_onLost is { } onLost && !held.IsDisposed)
                await Activation.RunInGrainAsync(() => held.IsDisposed ? Task.CompletedTask : onLost(held)).ConfigureAwait(false);
        }
        catch (Exception exception)
        {
            LogCallbackFailed(_logger, _grain, _path, exception);
        }
        try
        {
            await releasing.ConfigureAwait(false);
        }
        catch (CoordinationException exception)
        {
            LogReleaseFailed(_logger, _grain, _path, exception);
        }
    }

    public void LogElectionFailed(TimeSpan delay, Exception exception) =>
        LogElectionFailed(_logger, _grain, _path, delay, exception);

    public void LogFailedWhileLeaving(Exception exception) => LogFailedWhileLeaving(_logger, _grain, _path, exception);

    [LoggerMessage(1, LogLevel.Error, "The OnLost callback of {Grain} for {Path} failed")]
    private static partial void LogCallbackFailed(ILogger logger, GrainId grain, string path, Exception exception);

    [LoggerMessage(2, LogLevel.Error, "{Grain} cannot release {Path}; it stays locked until the session ends")]
    private static partial void LogReleaseFailed(ILogger logger, GrainId grain, string path, Exception exception);

    [LoggerMessage(3, LogLevel.Error, "{Grain} cannot lead {Path}; it is a candidate again after {Delay}")]
    private static partial void LogElectionFailed(ILogger logger, GrainId grain, string path, TimeSpan delay, Exception exception);

    [LoggerMessage(4, LogLevel.Warning, "{Grain} has failed while it left the election {Path}")]
    private static partial void LogFailedWhileLeaving(ILogger logger, GrainId grain, string path, Exception exception);
}
