using System.Net;
using System.Text.Json.Serialization;

namespace Coordination.Inspection.Control;

/// <summary>An operator's limit or block of a client on all silos.</summary>
/// <param name="Client">The login or the address: <c>sasl:NAME</c>, <c>x509:SUBJECT</c> or <c>ip:ADDRESS</c>.</param>
/// <param name="Rate">The requests per second on each silo; 0 for a block.</param>
/// <param name="Until">When it ends.</param>
internal sealed record Restriction(string Client, int Rate, DateTimeOffset Until)
{
    public const int MaxRate = 1_000_000;
    public const int MaxSeconds = 30 * 24 * 3600;
    public const int MaxClientLength = 1024;

    public const string Forms = "Name an address such as 10.0.0.7, or a login such as sasl:NAME or x509:SUBJECT. "
        + "A digest is not a verified login.";

    /// <summary>Reads a client as people type it, or paste it from <c>top</c> with a port; null if it is none.</summary>
    public static string? ParseClient(string text)
    {
        text = text.Trim();
        if (text.Length > MaxClientLength || text.Any(char.IsControl))
            return null;
        if (text.Split(':', 2) is [var prefix, [_, ..] id] && prefix.ToLowerInvariant() is "sasl" or "x509" or "ip")
            return prefix.Length == 2 ? ParseAddress(id) : $"{prefix.ToLowerInvariant()}:{id}";
        return ParseAddress(text);
    }

    /// <summary>Whether a client that <see cref="ParseClient"/> accepts has a port, which that method drops.</summary>
    public static bool HasPort(string text)
    {
        text = text.Trim();
        string address = text.StartsWith("ip:", StringComparison.OrdinalIgnoreCase) ? text[3..] : text;
        return IPEndPoint.TryParse(address, out var endPoint) && endPoint.Port != 0;
    }

    // .NET would also read "10.7" and "010.0.0.1", as other addresses than they seem.
    private static string? ParseAddress(string text)
    {
        if (!IPEndPoint.TryParse(text, out var endPoint))
            return null;
        var address = endPoint.Address;
        if (address.GetAddressBytes().Length == 4 && text.Split(':')[0] != address.ToString())
            return null;
        return $"ip:{(address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address)}";
    }
}

/// <summary>The restrictions that are in force.</summary>
/// <param name="Restrictions">In the order of their clients.</param>
/// <param name="Rejection">Why the requested change was not made; null if it was.</param>
internal sealed record RestrictionList(IReadOnlyList<Restriction> Restrictions, string? Rejection = null);

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull)]
[JsonSerializable(typeof(RestrictionList))]
internal sealed partial class RestrictionJson : JsonSerializerContext;
