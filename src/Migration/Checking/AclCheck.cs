using Coordination.Engine.Security;
using Coordination.Protocol;

namespace Coordination.Migration.Checking;

/// <summary>Finds the entries of ACLs that match no client of a silo, or that stop clients only there.</summary>
internal sealed class AclCheck
{
    private const int Sha1Length = 28;

    // Servers show "x" instead of a hash to clients that may not set the ACL.
    private const int MaskedLength = 1;

    private readonly Dictionary<string, (string First, int Count)> _problems = [];
    private readonly ClosedParentCheck _parents = new();

    /// <inheritdoc cref="ClosedParentCheck.Add"/>
    public void Add(string path, ReadOnlySpan<Acl> acls)
    {
        _parents.Add(path, acls.ToArray());
        foreach (var acl in acls)
        {
            if (FindProblem(acl.Identity) is not { } problem)
                continue;
            _problems[problem] = _problems.TryGetValue(problem, out var known) ? (known.First, known.Count + 1) : (path, 1);
        }
    }

    public IEnumerable<Finding> Find() => _problems.Select(static problem => new Finding(
        $"ACL of {problem.Value.First}" + (problem.Value.Count > 1 ? $" and {problem.Value.Count - 1} more" : ""), problem.Key))
        .Concat(_parents.Find());

    private static string? FindProblem(Identity identity) => identity.Scheme switch
    {
        AuthenticationScheme.Sasl when identity.Id.AsSpan().IndexOfAny('@', '/') >= 0 =>
            "it names Kerberos principals. Silos need the server's keytab and its rules for ids: see docs/operate/security.md",
        AuthenticationScheme.Digest when identity.Id[(identity.Id.LastIndexOf(':') + 1)..].Length is not (Sha1Length or MaskedLength) =>
            "its hashes are not SHA-1: set --digest-algorithm as in DigestAuthenticationProvider.digestAlg",
        AuthenticationScheme.World or AuthenticationScheme.Ip or AuthenticationScheme.Sasl or AuthenticationScheme.Digest
            or AuthenticationScheme.X509 => null,
        var scheme => $"it has entries of the scheme {scheme}, which no client of a silo has",
    };
}
