using Coordination.Engine.Security;
using Coordination.Protocol;

namespace Coordination.ZooKeeperFrontend.Authentication;

/// <summary>How clients can and must authenticate.</summary>
internal sealed record AuthenticationOptions
{
    public DigestAlgorithm DigestAlgorithm { get; init; } = DigestAlgorithm.Sha1;

    /// <summary>The superuser's digest, as <c>name:base64(HASH(name:password))</c>; null for no superuser.
    /// ZooKeeper's <c>zookeeper.DigestAuthenticationProvider.superDigest</c>.</summary>
    public string? SuperDigest { get; init; }

    /// <summary>The digest of the superuser that the silo has generated. It also satisfies <see cref="EnforcedSchemes"/>.</summary>
    public Identity? LocalSuperuser { get; init; }

    /// <summary>Whether ACLs are ignored; ZooKeeper's <c>skipACL</c>.</summary>
    public bool SkipsAcls { get; init; }

    /// <summary>Whether exists needs the permission to read, as since ZooKeeper 3.8.4.</summary>
    public bool ExistsChecksAcl { get; init; } = true;

    /// <summary>The schemes of which a client must use one before any other request; empty if authentication is optional.
    /// ZooKeeper's <c>enforce.auth.schemes</c> and <c>sessionRequireClientSASLAuth</c>.</summary>
    public IReadOnlySet<string> EnforcedSchemes { get; init; } = new HashSet<string>();

    /// <summary>The SASL users with passwords; none if DIGEST-MD5 is disabled.</summary>
    public SaslUsers SaslUsers { get; init; } = new();

    /// <summary>Whether the JAAS file has passwords that do not apply because it configures Kerberos. Only for the log.</summary>
    internal bool IgnoresPasswords { get; init; }

    /// <summary>The principal for logins with GSSAPI; null if they are disabled.</summary>
    public KerberosService? Kerberos { get; init; }

    /// <summary>Whether a client keeps its connection after a failed SASL login, unless one is required; ZooKeeper's
    /// <c>allowSaslFailedClients</c>.</summary>
    public bool AllowsFailedSasl { get; init; }

    public SaslRights SaslRights { get; init; } = new(new HashSet<string>(), HasZooKeepersRule: false);

    /// <summary>Whether the login of a digest or a SASL user makes its client the superuser.</summary>
    public bool GrantsSuperuser(Identity login) => login.Scheme switch
    {
        AuthenticationScheme.Digest => login.Id == SuperDigest || login == LocalSuperuser,
        AuthenticationScheme.Sasl => SaslRights.SuperUsers.Contains(login.Id),
        _ => false,
    };

    /// <summary>Whether a client with these identities must authenticate before any other request.</summary>
    public bool RequiresLogin(Identity[] identities) => EnforcedSchemes.Count > 0
        && !identities.Any(identity => EnforcedSchemes.Contains(identity.Scheme) || identity == LocalSuperuser);
}
