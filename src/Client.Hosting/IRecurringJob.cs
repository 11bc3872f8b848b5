using Coordination.Client.Recipes;

namespace Coordination.Client.Hosting;

/// <summary>The work of a recurring job. Each tick gets the object from a new service scope.</summary>
public interface IRecurringJob
{
    /// <summary>Runs one tick. If the method returns before its token is cancelled, or after
    /// <see cref="JobTick.MarkComplete"/>, the tick has succeeded. Otherwise the attempt has failed, unless the claim was lost or
    /// the application stops: then the tick runs again.</summary>
    /// <param name="tick">The tick. Store its time or its fencing token with everything that the job writes.</param>
    /// <param name="cancellationToken">Cancelled when the claim of the tick is lost, at the time limit, by an operator, and
    /// shortly before the shutdown timeout of a stopping application.</param>
    Task RunAsync(JobTick tick, CancellationToken cancellationToken);
}
