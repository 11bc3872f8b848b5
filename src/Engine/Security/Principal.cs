using Coordination.Protocol;

namespace Coordination.Engine.Security;

/// <summary>Names the application of a client, among which a silo shares its capacity.</summary>
internal static class Principal
{
    /// <summary>The clients without a login whose address is unknown.</summary>
    public const string Orleans = "orleans";

    /// <summary>Returns the first verified login, or else the address, as <c>SCHEME:ID</c>.</summary>
    /// <remarks>A digest is not verified: a client could invent one for each share that it wants.</remarks>
    public static string Of(Identity[] identities)
    {
        int index = Array.FindIndex(identities, static one => one.Scheme is AuthenticationScheme.Sasl or AuthenticationScheme.X509);
        if (index < 0)
            index = Array.FindIndex(identities, static one => one.Scheme == AuthenticationScheme.Ip);
        return index < 0 ? Orleans : NameOf(identities[index]);
    }

    public static string NameOf(Identity identity) => $"{identity.Scheme}:{identity.Id}";
}
