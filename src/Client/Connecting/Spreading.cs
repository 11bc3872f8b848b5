namespace Coordination.Client.Connecting;

/// <summary>What clients and silos exchange so that sessions spread over the silos. Silos of 0.8.0 reject both requests without any
/// effect.</summary>
internal static class Spreading
{
    /// <summary>The command of <see cref="Protocol.OperationCode.Balance"/> whose response is a <see cref="MoveAdvice"/>.</summary>
    internal const int AdviceCommand = 5;

    /// <summary>As the last seen zxid, this makes a connect request a probe, which attaches nothing. Servers without probes close
    /// the connection, because they have not reached that zxid.</summary>
    /// <remarks>The response is an <c>int</c>: how many fewer sessions the silo has than the session's own, or 0 if the session
    /// should not come. After a positive response, the connection expects another connect request.</remarks>
    internal const long ProbeZxid = 0x7fff_ffff_7fff_7009;

    /// <summary>A client probes a silo once to choose it, and again just before it moves.</summary>
    internal const int MaxProbesPerConnection = 2;
}

/// <summary>What a silo advises one of its clients to do.</summary>
internal enum MoveAdvice
{
    /// <summary>The silo has no others, so the client need not ask again.</summary>
    StayForGood,

    Stay,

    /// <summary>Another silo has fewer sessions, and it is this client's turn to look for one.</summary>
    Move,
}
