namespace Coordination.WebConsole.Servers;

/// <summary>An open session. A property is null if the server does not report it.</summary>
/// <param name="Id">The id, in hexadecimal.</param>
public sealed record SessionInfo(string Id)
{
    private const string OrleansPrefix = "grain-";

    /// <summary>Whether a client is connected to the session.</summary>
    public bool? IsConnected { get; init; }

    public string? Address { get; init; }

    /// <summary>The name that the client has given itself, which proves nothing.</summary>
    public string? ClientName { get; init; }

    public IReadOnlyList<string>? Identities { get; init; }

    /// <summary>The server that owns the session.</summary>
    public string? Server { get; init; }

    public DateTimeOffset? ConnectedSince { get; init; }

    public int? TimeoutMilliseconds { get; init; }

    /// <summary>The time since the last request or heartbeat.</summary>
    public long? SilentMilliseconds { get; init; }

    public int? Ephemerals { get; init; }

    public int? Watches { get; init; }

    /// <summary>Whether the console has opened the session for one of its visitors.</summary>
    public bool IsConsole { get; init; }

    /// <summary>Whether the session ends soon unless its client returns. Clients send a heartbeat after a third of the timeout,
    /// and give up their connection after two thirds.</summary>
    public bool IsAboutToExpire => IsConnected == false || SilentMilliseconds * 3 > TimeoutMilliseconds * 2L;

    /// <summary>The address for people. A connection through a grain has only a random id, and a client that calls the grains
    /// itself has no connection.</summary>
    internal string? AddressText => Address?.StartsWith(OrleansPrefix, StringComparison.Ordinal) ?? ClientName is not null
        ? "through Orleans"
        : Address;
}

/// <summary>The open sessions.</summary>
/// <param name="Sessions">The sessions.</param>
/// <param name="Notes">Why sessions or their properties may be missing.</param>
public sealed record SessionList(IReadOnlyList<SessionInfo> Sessions, IReadOnlyList<string> Notes);
