using Coordination.Client.Connecting.Gss;

namespace Coordination.ZooKeeperFrontend.Authentication;

/// <summary>The principal whose tickets the silo accepts.</summary>
/// <param name="Keytab">The file with its keys. It is read for each login, so it can be replaced.</param>
/// <param name="Credential">The library's reference to both.</param>
internal sealed record KerberosService(string Principal, string Keytab, GssHandle Credential, PrincipalMapping Ids)
{
    /// <summary>Explains why a ticket was rejected. The library's texts do not say what to look at.</summary>
    public string Explain(KerberosException failure) => failure.Error switch
    {
        KerberosError.ClockSkew or KerberosError.TicketNotYetValid =>
            $"clock skew between this machine and the client or the KDC ({failure.Message})",
        KerberosError.BadKeyVersion => $"the ticket or the keytab {Keytab} has an old key ({failure.Message})",
        KerberosError.BadIntegrity => $"the token is damaged, or the keytab {Keytab} has a wrong key ({failure.Message})",
        KerberosError.WrongService => $"the ticket is for the wrong principal, not for {Principal} ({failure.Message})",
        KerberosError.NoKey => $"the keytab {Keytab} is unreadable, or has no key for the ticket ({failure.Message})",
        KerberosError.Replay => $"the token was used before ({failure.Message})",
        _ => failure.Message,
    };
}
