using System.Net.Security;
using System.Security.Cryptography.X509Certificates;

namespace Coordination.Client.Connecting;

/// <summary>Decides which certificates a trust file accepts. An authority in it is an anchor, whether or not it is a root. Any
/// other entry trusts only itself.</summary>
/// <remarks>.NET ends a trusted chain only at a root. But it verifies each link of an incomplete chain, too.</remarks>
internal sealed class TrustStore
{
    private const X509ChainStatusFlags MissingRoot = X509ChainStatusFlags.PartialChain | X509ChainStatusFlags.UntrustedRoot;

    private readonly X509Certificate2[] _authorities;
    private readonly X509Certificate2[] _anchors;
    private volatile X509Certificate2? _firstExpiringInUse;

    /// <param name="entries">The certificates in the file.</param>
    /// <param name="prefersRoots">Whether a file with a root trusts only its self-signed entries.</param>
    public TrustStore(X509Certificate2Collection entries, bool prefersRoots = false)
    {
        Entries = entries;
        _authorities = [.. entries.Where(IsAuthority)];
        _anchors = [.. prefersRoots && HasRoot ? entries.Where(IsSelfIssued) : entries];
    }

    public X509Certificate2Collection Entries { get; }

    public bool HasRoot => _authorities.Any(IsSelfIssued);

    /// <summary>Among the entries that have accepted a peer, the one that expires first.</summary>
    public X509Certificate2? FirstExpiringInUse => _firstExpiringInUse;

    /// <summary>The entries that accept nothing, because the file has a root, but not theirs.</summary>
    public IEnumerable<X509Certificate2> Ignored =>
        _anchors.Length == Entries.Count ? [] : Entries.Where(entry => !IsSelfIssued(entry) && !LeadsToRoot(entry));

    /// <summary>The policy of a handshake. Its callback must ask <see cref="FindProblem"/>.</summary>
    public X509ChainPolicy CreateChainPolicy()
    {
        var policy = new X509ChainPolicy
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust,
            RevocationMode = X509RevocationMode.NoCheck,
            DisableCertificateDownloads = true,
        };
        policy.CustomTrustStore.AddRange(_authorities);
        return policy;
    }

    /// <summary>Checks the chain that a handshake has built. The caller checks the name.</summary>
    /// <returns>Null if the certificate is trusted.</returns>
    public string? FindProblem(X509Chain? chain, SslPolicyErrors errors)
    {
        string? problem = Check(chain, errors);
        if (problem is null && chain is not null)
            NoteUse([.. chain.ChainElements]);
        return problem;
    }

    /// <summary>Describes each entry that grants more than the self-signed entries do.</summary>
    public IEnumerable<string> DescribeAnchorsWithoutRoot() =>
        from anchor in _anchors
        where !IsSelfIssued(anchor) && !LeadsToRoot(anchor)
        select IsAuthority(anchor) ? $"all certificates of the authority {anchor.Subject}" : $"the certificate {anchor.Subject}";

    private static bool IsSelfIssued(X509Certificate2 entry) => entry.SubjectName.RawData.SequenceEqual(entry.IssuerName.RawData);

    private static bool IsAuthority(X509Certificate2 entry)
    {
        if (entry.Extensions.OfType<X509BasicConstraintsExtension>().FirstOrDefault() is { } constraints)
            return constraints.CertificateAuthority;
        // Old roots have no basic constraints.
        return IsSelfIssued(entry) && (entry.Version == 1 || entry.Extensions.OfType<X509KeyUsageExtension>()
            .Any(static usage => usage.KeyUsages.HasFlag(X509KeyUsageFlags.KeyCertSign)));
    }

    public static bool IsValidNow(X509Certificate2 entry) =>
        entry.NotBefore.ToUniversalTime() <= DateTime.UtcNow && DateTime.UtcNow <= entry.NotAfter.ToUniversalTime();

    private static X509ChainStatusFlags FlagsOf(IEnumerable<X509ChainElement> elements) =>
        FlagsOf(elements.SelectMany(static element => element.ChainElementStatus));

    private static X509ChainStatusFlags FlagsOf(IEnumerable<X509ChainStatus> statuses) =>
        statuses.Aggregate(X509ChainStatusFlags.NoError, static (flags, status) => flags | status.Status);

    private void NoteUse(X509ChainElement[] path)
    {
        if (FindAnchor(path) is >= 0 and var anchor && !(_firstExpiringInUse?.NotAfter <= path[anchor].Certificate.NotAfter))
            _firstExpiringInUse = X509CertificateLoader.LoadCertificate(path[anchor].Certificate.RawData);
    }

    private string? Check(X509Chain? chain, SslPolicyErrors errors)
    {
        if ((errors & ~SslPolicyErrors.RemoteCertificateNameMismatch) == SslPolicyErrors.None)
            return null;
        if (chain is not { ChainStatus.Length: > 0 })
            return errors.ToString();
        X509ChainElement[] path = [.. chain.ChainElements];
        var all = FlagsOf(chain.ChainStatus);
        int anchor = FindAnchor(path);
        if (anchor < 0)
            return all.ToString();
        // What the peer has sent above the anchor does not count. A problem that belongs to no element does.
        var problems = FlagsOf(path[..anchor])
            | (FlagsOf(path[anchor].ChainElementStatus) & ~MissingRoot)
            | (all & ~FlagsOf(path) & ~MissingRoot);
        // OpenSSL does not check the validity of the last certificate of an incomplete chain.
        if (!IsValidNow(path[anchor].Certificate))
            problems |= X509ChainStatusFlags.NotTimeValid;
        return problems == X509ChainStatusFlags.NoError ? null : problems.ToString();
    }

    private int FindAnchor(X509ChainElement[] path)
    {
        for (int i = 0; i < path.Length; i++)
        {
            var certificate = path[i].Certificate;
            // All bytes, because Equals compares only the issuer and the serial number, which a peer can copy.
            if (_anchors.Any(anchor => anchor.RawDataMemory.Span.SequenceEqual(certificate.RawDataMemory.Span))
                && (i == 0 || IsAuthority(certificate)))
            {
                return i;
            }
        }
        return -1;
    }

    private bool LeadsToRoot(X509Certificate2 entry)
    {
        using var chain = new X509Chain { ChainPolicy = CreateChainPolicy() };
        return chain.Build(entry);
    }
}
