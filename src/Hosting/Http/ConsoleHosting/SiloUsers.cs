using System.Text;
using Coordination.Engine.Security;
using Coordination.Hosting.Options;
using Coordination.Protocol;
using Coordination.WebConsole.Access;
using Coordination.ZooKeeperFrontend.Tls;

namespace Coordination.Hosting.Http.ConsoleHosting;

/// <summary>The users of a silo's console. Each gets the identities that a client gets with the same credentials.</summary>
internal sealed class SiloUsers(SiloOptions options) : IUserDirectory
{
    private static readonly Identity _super = new(AuthenticationScheme.Super, string.Empty);

    public string Hint => options is { SuperDigest: null, SaslPasswords.Count: 0, Console.Passwords.Count: 0 }
        ? "This server has no users with passwords. Write lines user:password to a file, and start the server with "
            + "--console-users-file FILE."
        : "The users of --console-users-file, SASL users and the superuser can log in.";

    public ValueTask<ConsoleUser?> VerifyAsync(string name, string password, CancellationToken cancellationToken)
    {
        string digest = DigestOf(name, password).Id;
        return new(
            Match(AuthenticationScheme.Super, digest) ?? Match(AuthenticationScheme.Digest, password)
            ?? Match(AuthenticationScheme.Sasl, password));

        ConsoleUser? Match(string scheme, string secret) =>
            Find(scheme, name).FirstOrDefault(user => IUserDirectory.AreEqual(user.Password, secret));
    }

    public IEnumerable<ConsoleUser> Find(string scheme, string name) => scheme switch
    {
        AuthenticationScheme.Super when options.SuperDigest is { } digest && digest.Split(':')[0] == name =>
            [Create(scheme, name, digest, [new Identity(AuthenticationScheme.Digest, digest), _super])],
        AuthenticationScheme.Digest when options.Console.Passwords.TryGetValue(name, out string? password) =>
            [Create(scheme, name, password, [DigestOf(name, password)])],
        AuthenticationScheme.Sasl => options.SaslPasswords[name].Select(password => Create(
            scheme, name, password, SecurityOptionsReader.SaslRights(options).IdentitiesOf(name))),
        _ => [],
    };

    public ConsoleUser? FindByCertificate(HttpContext http) =>
        http.Features.Get<TlsIdentities>()?.Identities is [var subject, ..] identities
            ? new ConsoleUser(subject.Scheme, subject.Id, "") { Identities = identities, IsReadOnly = IsReadOnly(subject.Id) }
            : null;

    // A subject contains commas, so the list of read-only users has common names.
    private bool IsReadOnly(string subject) =>
        subject.Split(',', '+').Any(part => part is ['C', 'N', '=', .. var name] && options.Console.ReadOnlyUsers.Contains(name));

    private ConsoleUser Create(string scheme, string name, string password, Identity[] identities) =>
        new(scheme, name, password) { Identities = identities, IsReadOnly = options.Console.ReadOnlyUsers.Contains(name) };

    private Identity DigestOf(string name, string password) =>
        DigestIdentity.FromCredentials(Encoding.UTF8.GetBytes($"{name}:{password}"), options.DigestAlgorithm);
}
