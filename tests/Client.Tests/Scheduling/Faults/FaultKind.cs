namespace Coordination.Client.Tests.Scheduling.Faults;

/// <summary>The kinds of faults.</summary>
internal enum FaultKind
{
    /// <summary>SIGKILL, followed by a restart.</summary>
    Kill,

    /// <summary>SIGSTOP, followed by SIGCONT.</summary>
    Freeze,

    /// <summary>SIGTERM, followed by a restart, as in a deployment.</summary>
    Terminate,
}
