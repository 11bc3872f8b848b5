using System.Globalization;
using Coordination.Engine.Following;

namespace Coordination.Server.History;

/// <summary>Selects changes of the history. A change must meet all conditions that are set.</summary>
internal sealed record HistoryFilter
{
    public static HistoryFilter None { get; } = new();

    /// <summary>Only changes at this time or later, or after this zxid.</summary>
    public LogPoint? Since { get; init; }

    /// <summary>Only changes up to this time or zxid.</summary>
    public LogPoint? Until { get; init; }

    public IReadOnlyList<ZnodeUpdateKind>? Kinds { get; init; }

    /// <summary>The session id or the address of the client, or a part of its name or of an identity, in any case.</summary>
    public string? Client { get; init; }

    /// <summary>A part of the path, in any case.</summary>
    public string? PathPart { get; init; }

    /// <summary>Whether the changes of descendants that are known to be ephemeral are left out.</summary>
    public bool HidesEphemerals { get; init; }

    public bool IncludesClientOf(PastChange change)
    {
        if (Client is not { } client)
            return true;
        if (client.StartsWith("0x", StringComparison.OrdinalIgnoreCase)
            && long.TryParse(client.AsSpan(2), NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out long session))
        {
            return change.SessionId == session;
        }
        // A part of an address would let 10.0.0.1 match 10.0.0.12.
        return change.Origin is { } origin
            && (client.Equals(origin.Address, StringComparison.OrdinalIgnoreCase)
                || origin.ClientName?.Contains(client, StringComparison.OrdinalIgnoreCase) == true
                || origin.Identities.Any(identity => identity.ToString().Contains(client, StringComparison.OrdinalIgnoreCase)));
    }
}
