using System.Globalization;
using System.Net;
using System.Security.Cryptography;
using System.Text;

namespace Coordination.WebConsole.Changing;

/// <summary>The identities of a visitor, to predict what an ACL allows. An entry of an unknown scheme counts as another user's, so
/// an error leads to a needless warning instead of a missing one.</summary>
/// <param name="reported">The server's response to whoAmI, which leaves out the hashes of digests.</param>
/// <param name="verified">The complete identities of a silo's user.</param>
/// <param name="credentials">What the visitor's client has sent to a remote server.</param>
internal sealed class OwnIdentities(
    IReadOnlyList<Identity> reported, IReadOnlyList<Identity> verified, IReadOnlyList<Credential> credentials)
{
    // The server's algorithm is not known.
    private static readonly HashAlgorithmName[] _algorithms =
    [
        HashAlgorithmName.SHA1, HashAlgorithmName.SHA256, HashAlgorithmName.SHA384, HashAlgorithmName.SHA512,
        .. SHA3_256.IsSupported ? [HashAlgorithmName.SHA3_256] : Array.Empty<HashAlgorithmName>(),
    ];

    public static async Task<OwnIdentities> ReadAsync(ConsoleRequest request, ICoordinationClient client)
    {
        IReadOnlyList<Identity> reported = [];
        try
        {
            reported = await client.WhoAmIAsync(request.Token);
        }
        catch (CoordinationException e) when (e.Code == ErrorCode.Unimplemented)
        {
            // ZooKeeper has this request since 3.7.
        }
        return new OwnIdentities(
            reported, request.Visitor.User?.Identities ?? [], [.. request.Server.ClientOptionsFor(request.Visitor).Credentials]);
    }

    public Permissions GrantedBy(IEnumerable<Acl> acl) => reported.Any(static own => own.Scheme == "super")
        ? Permissions.All
        : acl.Where(entry => IsOwn(entry.Identity)).Aggregate(Permissions.None, static (all, entry) => all | entry.Permissions);

    /// <summary>Parses the id of the scheme ip: an address with an optional number of bits. Null if it is none.</summary>
    public static IPNetwork? ParseNetwork(string id)
    {
        string[] parts = id.Split('/', 2);
        // IPAddress also accepts forms such as 10.1 and 010.0.0.1, which ZooKeeper rejects or reads differently.
        if (!IPAddress.TryParse(parts[0], out var address) || (!id.Contains(':') && $"{address}" != parts[0]))
            return null;
        int maxBits = 8 * address.GetAddressBytes().Length, bits = maxBits;
        bool hasBits = parts.Length == 1 || int.TryParse(parts[1], NumberStyles.None, CultureInfo.InvariantCulture, out bits);
        return hasBits && bits <= maxBits ? new IPNetwork(address, bits) : null;
    }

    private bool IsOwn(Identity identity) => identity.Scheme switch
    {
        "world" or "auth" => true,
        "digest" => verified.Contains(identity) || credentials.SelectMany(DigestsOf).Contains(identity.Id),
        "ip" => ParseNetwork(identity.Id) is { } network
            && reported.Any(own => own.Scheme == "ip" && IPAddress.TryParse(own.Id, out var address) && network.Contains(address)),
        _ => reported.Contains(identity),
    };

    private static IEnumerable<string> DigestsOf(Credential credential)
    {
        string user = Encoding.UTF8.GetString(credential.Data.Span).Split(':')[0];
        return credential.Scheme != "digest" ? [] : _algorithms.Select(algorithm =>
            $"{user}:{Convert.ToBase64String(CryptographicOperations.HashData(algorithm, credential.Data.Span))}");
    }
}
