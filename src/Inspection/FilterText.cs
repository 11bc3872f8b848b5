using System.Globalization;
using System.Net;
using System.Text.RegularExpressions;
using Coordination.Client;

namespace Coordination.Inspection;

/// <summary>Parses the filters of the history, also in the forms in which other commands and pages print their values.</summary>
internal static partial class FilterText
{
    /// <summary>Parses the name of a change in the tool, the API or the console; null if it is none.</summary>
    public static ZnodeChangeKind? ParseKind(string name) => name.Trim().ToLowerInvariant() switch
    {
        "create" or "created" => ZnodeChangeKind.Created,
        "update" or "updated" or "setdata" or "data set" => ZnodeChangeKind.DataSet,
        "delete" or "deleted" => ZnodeChangeKind.Deleted,
        "acl" or "setacl" or "acl set" => ZnodeChangeKind.AclSet,
        _ => null,
    };

    /// <summary>Reduces the description of a client to what the log records.</summary>
    /// <param name="text">The text.</param>
    /// <param name="client">A session id, an address, a network, or a part of a name or an identity.</param>
    /// <param name="cause">Why the text can match no client; empty if it can.</param>
    public static bool TryParseClient(string text, out string client, out string cause)
    {
        client = Decoration().Replace(text.Trim(), "");
        // The log has no ports, and of a digest identity only the name.
        if (Address().Match(client) is { Success: true } match && IPAddress.TryParse(match.Groups["ip"].Value, out var address))
            client = new IPAddress((address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address).GetAddressBytes()).ToString();
        else if (client.Split(':') is ["digest", var name, _, ..])
            client = $"digest:{name}";
        cause = client switch
        {
            "" or "-" => "It names no client.",
            "console and HTTP API" or "through Orleans" => "The log does not record that. Use a name or an identity.",
            // The subject of a certificate has commas, too, and each of its parts an equals sign.
            _ when client.Contains(',') && !client.Contains('=') => "It is a list. Give one client; * matches a comma.",
            ['0', 'x' or 'X', .. var hex]
                when !long.TryParse(hex, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out _) =>
                "A session id has up to 16 hexadecimal digits after 0x.",
            _ when PartOfAddress().IsMatch(client) && !IPNetwork.TryParse(client, out _)
                && !(client.Count('.') == 3 && IPAddress.TryParse(client, out _)) =>
                "An address must be complete, or a network such as 10.0.0.0/24.",
            _ => "",
        };
        return cause.Length == 0;
    }

    // Labels, and what follows a value in a sentence or in a table of top.
    [GeneratedRegex(@"^((session|sid|sessionId)[ =:]+(?=0x)|ip[:=] ?)|( \([<0-9. ]+%\)|[,…])$", RegexOptions.IgnoreCase)]
    private static partial Regex Decoration();

    [GeneratedRegex(
        @"^/?((?<ip>[0-9]+(\.[0-9]+){3})(:[0-9]+)?|\[(?<ip>[^\]]+)\](:[0-9]+)?|(?<ip>([0-9a-fA-F]*:){2}[0-9a-fA-F:.]*))"
        + @"(\[[0-9]\])?$")]
    private static partial Regex Address();

    [GeneratedRegex(@"^[0-9]{1,3}\.[0-9]{1,3}\.[0-9./]*$")]
    private static partial Regex PartOfAddress();
}
