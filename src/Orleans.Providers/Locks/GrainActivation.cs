using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Orleans;
using Orleans.Configuration;
using Orleans.Runtime;

namespace Coordination.Providers.Locks;

/// <summary>Connects the background work of a grain's locks to its activation. Its members may be used on any thread.</summary>
internal sealed class GrainActivation
{
    private readonly IGrainBase _grain;
    private readonly CancellationTokenSource _ended = new();
    private readonly TimeSpan _keepAlivePeriod;

    private GrainActivation(IGrainBase grain)
    {
        _grain = grain;
        // Orleans requires each age of collection to exceed the quantum.
        var collection = grain.GrainContext.ActivationServices.GetRequiredService<IOptions<GrainCollectionOptions>>();
        _keepAlivePeriod = collection.Value.CollectionQuantum / 2;
        // A grain's lifecycle accepts no observers once it has started.
        grain.GrainContext.Deactivated.ContinueWith(_ => _ended.Cancel(), TaskScheduler.Default);
    }

    /// <summary>Cancelled when the deactivation is complete, so that the grain still has its locks in OnDeactivateAsync.</summary>
    public CancellationToken Ended => _ended.Token;

    /// <summary>Returns the one instance of an activation. Called in the grain.</summary>
    public static GrainActivation Of(IGrainBase grain)
    {
        if (grain.GrainContext.GetComponent<GrainActivation>() is not { } activation)
            grain.GrainContext.SetComponent(activation = new GrainActivation(grain));
        return activation;
    }

    /// <summary>Keeps Orleans from collecting the idle grain, until the result is disposed.</summary>
    /// <remarks>It uses a timer, because DelayDeactivation would replace the grain's own setting.</remarks>
    public Task<IGrainTimer?> KeepAliveAsync() => StartTimerAsync(
        static () => Task.CompletedTask,
        new GrainTimerCreationOptions(TimeSpan.Zero, _keepAlivePeriod) { Interleave = true, KeepAlive = true });

    /// <summary>Runs a callback like a call of the grain. Completes without it if the grain is deactivated first.</summary>
    /// <remarks>A task on the grain's scheduler would run between the awaits of a call. The tick of a timer waits for its
    /// end.</remarks>
    public async Task RunInGrainAsync(Func<Task> callback)
    {
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using var timer = await StartTimerAsync(TickAsync, new GrainTimerCreationOptions(TimeSpan.Zero, Timeout.InfiniteTimeSpan))
            .ConfigureAwait(false);
        await done.Task.WaitAsync(Ended).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (done.Task.IsFaulted)
            await done.Task.ConfigureAwait(false);

        async Task TickAsync()
        {
            try
            {
                await callback();
                done.SetResult();
            }
            catch (Exception exception)
            {
                done.SetException(exception);
            }
        }
    }

    /// <returns>Null if the grain is deactivated.</returns>
    private async Task<IGrainTimer?> StartTimerAsync(Func<Task> tick, GrainTimerCreationOptions options)
    {
        if (Ended.IsCancellationRequested)
            return null;
        var starting = new Task<IGrainTimer>(
            () => _grain.RegisterGrainTimer(tick, options), TaskCreationOptions.RunContinuationsAsynchronously);
        _grain.GrainContext.Scheduler.QueueTask(starting);
        try
        {
            return await starting.ConfigureAwait(false);
        }
        catch (ObjectDisposedException)
        {
            // The deactivation has disposed the grain's services.
            return null;
        }
    }
}
