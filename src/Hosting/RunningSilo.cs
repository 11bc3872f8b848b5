using Coordination.Engine.Requests;
using Coordination.Hosting.Clustering;
using Coordination.Hosting.Modes;
using Coordination.Protocol;
using Coordination.Server.Writing;

namespace Coordination.Hosting;

/// <summary>A silo that runs beside other code, until it is disposed.</summary>
internal sealed class RunningSilo(IServiceProvider services, Task running, CancellationTokenSource stop) : IAsyncDisposable
{
    /// <summary>The services of its first incarnation.</summary>
    public IServiceProvider Services => services;

    /// <summary>The services of Orleans in that incarnation.</summary>
    public IServiceProvider Orleans => services.GetRequiredService<OrleansSupervisor>().Running?.Services
        ?? throw new InvalidOperationException("Orleans does not run");

    /// <summary>Waits until the silo has started. If that fails, it has stopped before this throws.</summary>
    public static async Task<RunningSilo> StartAsync(
        SiloSetup setup, Func<SiloSetup, SiloMode> selectMode, CancellationToken cancellationToken)
    {
        var started = new TaskCompletionSource<IServiceProvider>(TaskCreationOptions.RunContinuationsAsynchronously);
        var mode = selectMode(setup with { Started = provider => started.TrySetResult(provider) });
        var stop = new CancellationTokenSource();
        var running = Task.Run(() => SiloLifecycle.RunAsync(mode, stop.Token), CancellationToken.None);
        using (cancellationToken.Register(stop.Cancel))
            await Task.WhenAny(started.Task, running).ConfigureAwait(false);
        if (started.Task.IsCompleted && !stop.IsCancellationRequested)
            return new RunningSilo(started.Task.Result, running, stop);
        await running.ConfigureAwait(false);
        throw new OperationCanceledException(cancellationToken);
    }

    /// <summary>Ends a session with the same log entry as an expiry. A session that has ended already is no error.</summary>
    public async Task EndSessionAsync(long session, CancellationToken cancellationToken)
    {
        var reply = await services.GetRequiredService<SiloWriter>()
            .WriteAsync(Caller.Service, new CloseSessionOperation(session, null), cancellationToken).ConfigureAwait(false);
        if (reply.Error is not (ErrorCode.Ok or ErrorCode.SessionExpired))
            throw new InvalidOperationException($"cannot end the session 0x{session:x}: {reply.Error}");
    }

    public async ValueTask DisposeAsync()
    {
        await stop.CancelAsync().ConfigureAwait(false);
        await running.ConfigureAwait(false);
    }
}
