namespace Coordination.Compatibility.Tests.Differential.Comparing;

internal enum ItemKind
{
    Reply,
    Event,

    /// <summary>The server closed or rejected the connection.</summary>
    End,

    /// <summary>The session was opened or attached again.</summary>
    Attached,
}
