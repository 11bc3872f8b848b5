namespace Coordination.Server.Tests.Logs;

/// <summary>How an append fails.</summary>
public enum AppendFault
{
    None,

    /// <summary>The row is committed, but the writer gets no response.</summary>
    UnknownButAppended,

    /// <summary>The row is not committed, and the writer gets no response.</summary>
    UnknownAndLost,

    /// <summary>The row is not committed, and the writer gets an error.</summary>
    Unavailable,

    /// <summary>The row is committed, but the log reports that it is corrupt.</summary>
    CorruptButAppended,
}
