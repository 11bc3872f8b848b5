namespace Coordination.Cluster.Tests.Crashes.Load;

/// <summary>The outcome of a write.</summary>
internal enum WriteOutcome
{
    /// <summary>Sent without a reply: it may have been applied.</summary>
    Unanswered,

    /// <summary>The server returned an error of a failing disk: it may have been applied.</summary>
    Failed,

    /// <summary>Acknowledged: it must not be lost.</summary>
    Acknowledged,

    /// <summary>Found after a restart without an acknowledgement: it must not be lost afterwards.</summary>
    Found,

    /// <summary>Missing after a restart: it must not appear afterwards.</summary>
    Missing,
}
