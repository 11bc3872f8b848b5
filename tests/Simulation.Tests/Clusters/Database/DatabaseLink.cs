using Coordination.Simulation.Tests.Clusters.Faults;
using Coordination.Simulation.Tests.Clusters.Scheduling;
using Coordination.Storage;

namespace Coordination.Simulation.Tests.Clusters.Database;

/// <summary>The connection between a silo and the database, with its faults.</summary>
internal sealed class DatabaseLink(SimulatedProcess process, DatabaseNetwork network, int silo)
{
    private readonly Simulator _simulator = process.Simulator;

    /// <summary>Executes a statement in the database.</summary>
    /// <param name="what">The name of the call in the trace; null to omit it.</param>
    /// <param name="execute">The statement, which is atomic.</param>
    /// <param name="isAppend">Whether a lost response must be reported as an unknown outcome.</param>
    /// <param name="cancellationToken">Cancels the wait but not the statement.</param>
    /// <exception cref="LogUnavailableException">The database cannot be reached. An append was not executed.</exception>
    /// <exception cref="LogOutcomeUnknownException">The response to an append was lost.</exception>
    public ValueTask<T> CallAsync<T>(
        string? what, Func<T> execute, bool isAppend = false, CancellationToken cancellationToken = default)
    {
        var call = new TaskCompletionSource<T>();
        if (cancellationToken.CanBeCanceled)
        {
            var registration = cancellationToken.UnsafeRegister(_ => call.TrySetCanceled(cancellationToken), null);
            process.Schedule(network.MaxCall, registration.Dispose);
        }
        if ((network.IsCut(silo) && !_simulator.Happens(network.SilentShare))
            || (isAppend && network.Has(FaultKind.FailAppends, silo)))
        {
            Complete(call, network.Latency(), () => throw new LogUnavailableException("the connection is refused"), what);
        }
        else
        {
            process.Schedule(TimeSpan.Zero, () => Send(call, what, execute, isAppend));
        }
        SimulatedThread.Current?.WaitUntil(() => call.Task.IsCompleted);
        return new ValueTask<T>(call.Task);
    }

    // From here on, a pause or crash of the silo does not stop the statement.
    private void Send<T>(TaskCompletionSource<T> call, string? what, Func<T> execute, bool isAppend)
    {
        if (IsLost())
        {
            // The statement may still be executed after the silo has stopped waiting.
            if (isAppend && _simulator.Happens(network.LateShare))
                _simulator.Schedule(network.Latency() + network.FailureDelay(), null, () => execute());
            Lose(call, what, isAppend);
            return;
        }
        _simulator.Schedule(network.Latency() + (isAppend ? network.CommitDelay : TimeSpan.Zero), null, () =>
        {
            if (IsLost())
            {
                Lose(call, what, isAppend);
                return;
            }
            T result;
            try
            {
                result = execute();
            }
            catch (Exception e) when (e is not SimulationFailure)
            {
                Complete(call, network.Latency(), () => throw e, what);
                return;
            }
            if (IsLost() || network.Has(FaultKind.LoseResponses, silo))
                Lose(call, what, isAppend);
            else
                Complete(call, network.Latency(), () => result, what);
        });
    }

    private static Exception FailureOf(bool isAppend) => isAppend
        ? new LogOutcomeUnknownException("the connection broke")
        : new LogUnavailableException("the connection broke");

    private bool IsLost() => network.IsCut(silo) || _simulator.Happens(network.LossOf(silo));

    private void Lose<T>(TaskCompletionSource<T> call, string? what, bool isAppend) =>
        Complete(call, network.FailureDelay(), () => throw FailureOf(isAppend), what);

    private void Complete<T>(TaskCompletionSource<T> call, TimeSpan delay, Func<T> outcome, string? what) =>
        process.Schedule(delay, () =>
        {
            try
            {
                call.TrySetResult(outcome());
            }
            catch (Exception e)
            {
                if (what is not null)
                    _simulator.Log($"{process.Name}: {what}: {e.Message}");
                call.TrySetException(e);
            }
        });
}
