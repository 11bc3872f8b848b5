using Coordination.Engine.Security;
using Coordination.Grains.GatewayPort;
using Coordination.Grains.Messages;
using Coordination.Server.Fairness;
using Coordination.Server.Memory;
using Orleans;

namespace Coordination.Grains.Sessions;

/// <summary>Counts and limits the calls of Orleans clients that open, attach or close a session, and so wait for the log.</summary>
/// <remarks>They have room beside the budget, so that no client loses its session because others have used the budget up.</remarks>
internal sealed class SessionCallRoom(MemoryBudget budget)
{
    // A small budget must not keep a crowd of clients from returning.
    private const long MinBytesOfPrincipal = 16 << 20;

    private readonly Lock _lock = new();
    private readonly Dictionary<string, long> _principals = [];
    private long _bytes;

    public static bool IsWrite(IIncomingGrainCallContext call) => call.MethodName is nameof(ISessionGrain.OpenAsync)
        or nameof(ISessionGrain.AttachAsync) or nameof(ISessionGrain.CloseAsync) or nameof(ISessionGrain.ExpireAsync);

    /// <summary>Counts a call for as long as <paramref name="invoke"/> runs.</summary>
    /// <inheritdoc cref="RunAsync" path="/exception"/>
    public Task InvokeAsync(IIncomingGrainCallContext call, Func<Task> invoke)
    {
        if (!ClientCallFilter.IsClient(call.SourceId))
            return invoke();
        long arguments = Enumerable.Range(0, call.Request.GetArgumentCount()).Sum(index => SizeOf(call.Request.GetArgument(index)));
        return RunAsync(Principal.Of(CallingClient.Peer), GrainAdmission.MemoryPerCall + arguments, invoke);
    }

    /// <exception cref="TimeoutException">Too many calls wait, and this one is never applied.</exception>
    public async Task RunAsync(string principal, long bytes, Func<Task> call)
    {
        lock (_lock)
        {
            long own = _principals.GetValueOrDefault(principal);
            long max = Math.Max(MinBytesOfPrincipal, budget.Shares.SessionCalls);
            if (own + bytes > max || _bytes + bytes > 2 * max)
            {
                throw new TimeoutException(
                    $"the session was not changed: the call needs {bytes >> 10} kB, and earlier calls hold {own >> 10} of "
                    + $"{max >> 10} kB for {principal}, and {_bytes >> 10} of {(2 * max) >> 10} kB for all clients");
            }
            Count(principal, bytes);
        }
        try
        {
            await call();
        }
        finally
        {
            lock (_lock)
                Count(principal, -bytes);
        }
    }

    private static long SizeOf(object? argument) => argument switch
    {
        byte[] bytes => bytes.Length,
        string text => 2L * text.Length,
        // The user's name becomes a string of the session's identity.
        Credential { Data: { } data } => data.Length + (2L * Math.Min(data.Length, IdentityLimits.MaxBytes)),
        SessionOpening opening => SizeOf(opening.ClientName) + (opening.Credentials ?? []).Sum(SizeOf),
        SessionTicket ticket => SizeOf(ticket.ClientName) + (ticket.Identities ?? []).Sum(static identity => SizeOf(identity.Id)),
        _ => 0,
    };

    private void Count(string principal, long bytes)
    {
        long own = _principals.GetValueOrDefault(principal) + bytes;
        if (own == 0)
            _principals.Remove(principal);
        else
            _principals[principal] = own;
        _bytes += bytes;
        budget.AddOverhead(bytes);
    }
}
