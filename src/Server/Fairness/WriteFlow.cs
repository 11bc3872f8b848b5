using Coordination.Engine.Requests;

namespace Coordination.Server.Fairness;

/// <summary>The writes of one session, which get one share of their principal's.</summary>
/// <remarks>The lock of the <see cref="WriteAdmission"/> guards all changes.</remarks>
internal sealed class WriteFlow(WriteAdmission admission, PrincipalFlows principal, long sessionId) : IDisposable
{
    private const int UnknownCost = 8 << 10;

    public WriteAdmission Admission => admission;

    public PrincipalFlows Principal => principal;

    public long SessionId => sessionId;

    public FairTag Tag { get; } = new();

    /// <summary>The cost that is admitted and not released.</summary>
    public long InFlight { get; set; }

    public int Waiting { get; set; }

    /// <summary>How much of what was in flight after its last wait is still in flight.</summary>
    public long InFlightSinceWait { get; set; }

    /// <summary>The <see cref="WriteCost.HiddenIn"/> of recent writes, which predicts that of the next.</summary>
    public int HiddenCost { get; set; }

    /// <summary>The <see cref="WriteCost.EventBytesOf"/> of recent writes, which predicts that of the next.</summary>
    public int EventBytes { get; set; }

    public bool HasCompleted { get; set; }

    /// <remarks>Until the first write has shown its hidden cost, further ones count as expensive. A burst could otherwise fill the
    /// window with writes that each cause a thousand events.</remarks>
    public int CostOf(int requestLength) =>
        WriteCost.OfOperation + requestLength + (HasCompleted || InFlight == 0 ? HiddenCost : UnknownCost);

    public void Dispose() => admission.Close(this);
}

/// <summary>The flows of one <see cref="Engine.Security.Principal"/>, which get one share together.</summary>
internal sealed class PrincipalFlows(string name)
{
    public string Name => name;

    public FairTag Tag { get; } = new();

    public FairQueue<WaitingWrite> Waiting { get; } = new();

    /// <summary>The flows that have received a grant after a wait, and will ask again: that grant is still in flight, they do
    /// not wait, and they have not returned much of it.</summary>
    public HashSet<WriteFlow> Returning { get; } = [];

    /// <summary>The cost in flight that was admitted beyond the window, because its clients needed a response.</summary>
    public long ForcedInFlight { get; set; }

    /// <summary>The number of open flows.</summary>
    public int Count { get; set; }
}

/// <summary>A flow's place in the queue. It stays there after it is withdrawn, and is skipped.</summary>
/// <param name="start">Its place in the virtual time of its principal.</param>
internal sealed class WaitingWrite(WriteFlow flow, int cost, long start)
    : TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)
{
    public WriteFlow Flow => flow;

    public int Cost => cost;

    public long Start => start;

    public bool IsWithdrawn { get; set; }
}

internal enum GrantKind
{
    /// <summary>Within the window.</summary>
    Regular,

    /// <summary>Beyond the window, for a flow that has sent little.</summary>
    Express,

    /// <summary>Beyond the window, for a client that needs a response.</summary>
    Forced,
}

/// <summary>Room in the pipeline. Its holder must complete or refund all of it. The default is no room.</summary>
internal readonly record struct WriteGrant(WriteFlow? Flow, int Cost, GrantKind Kind = GrantKind.Regular)
{
    /// <summary>Releases the room of a write. The caller holds the replica's lock, as for <see cref="WriteRequest.Complete"/>.
    /// </summary>
    public void Complete(in WriteOutcome outcome) => Flow?.Admission.Complete(this, outcome);

    /// <summary>Releases the room of a write whose outcome shows no further cost.</summary>
    public void Release() => Flow?.Admission.Release(this, hiddenCost: 0);

    public void Refund() => Flow?.Admission.Refund(this);
}
