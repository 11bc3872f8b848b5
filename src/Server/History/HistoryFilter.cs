using System.Globalization;
using System.IO.Enumeration;
using System.Net;
using Coordination.Engine.ChangeStreams;
using Coordination.Engine.Security;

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

    /// <summary>The session id, address or network of the client, or a part of its name or of an identity.</summary>
    public string? Client { get; init; }

    /// <summary>A part of the path.</summary>
    public string? PathPart { get; init; }

    /// <summary>The length of the root in the connection string, in which <see cref="PathPart"/> is not searched.</summary>
    public int RootLength { get; init; }

    /// <summary>Whether the changes of descendants that are known to be ephemeral are left out.</summary>
    public bool HidesEphemerals { get; init; }

    public bool IncludesPath(string path) =>
        PathPart is null || Contains(path.Length > RootLength ? path.AsSpan(Math.Max(0, RootLength)) : "/", PathPart);

    public bool IncludesClientOf(PastChange change)
    {
        if (Client is not { } client)
            return true;
        if (client is ['0', 'x' or 'X', .. var hex] && Parse(hex, NumberStyles.AllowHexSpecifier) is { } session)
            return change.SessionId == session;
        if (change.SessionId != 0 && (Parse(client, NumberStyles.AllowHexSpecifier) == change.SessionId
            || Parse(client, NumberStyles.AllowLeadingSign) == change.SessionId))
        {
            return true;
        }
        // The tool and the console write "by the server", and the console "by superuser".
        return change.Origin is { } origin
            && (IsAddress(origin.Address, client) || (origin.IsService && client is "server" or "the server")
                || (origin.ClientName is { } name && Contains(name, client))
                || origin.Identities.Any(identity => Contains(identity.ToString(), client)
                    || (identity.Scheme == AuthenticationScheme.Super && Contains("superuser", client))));
    }

    private static long? Parse(string digits, NumberStyles style) =>
        long.TryParse(digits, style, CultureInfo.InvariantCulture, out long number) ? number : null;

    // A part of an address would let 10.0.0.1 match 10.0.0.12.
    private static bool IsAddress(string? recorded, string client) => IPAddress.TryParse(recorded, out var address)
        && (client is "localhost" ? IPAddress.IsLoopback(address)
            : client.Contains('*') ? FileSystemName.MatchesSimpleExpression(client, recorded)
            : IPNetwork.TryParse(client, out var network) ? network.Contains(address)
            : client.AsSpan().ContainsAny('.', ':') && IPAddress.TryParse(client, out var other) && other.Equals(address));

    // In any case. A * stands for any text, as in the pattern of a group.
    private static bool Contains(ReadOnlySpan<char> text, ReadOnlySpan<char> pattern)
    {
        foreach (var part in pattern.Split('*'))
        {
            int index = text.IndexOf(pattern[part], StringComparison.OrdinalIgnoreCase);
            if (index < 0)
                return false;
            text = text[(index + pattern[part].Length)..];
        }
        return true;
    }
}
