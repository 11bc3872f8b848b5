using System.Text;
using Coordination.Engine.Security;
using Coordination.Hosting.Options;
using Coordination.Inspection.Control;
using Coordination.Protocol;
using Coordination.WebConsole.Access;
using Coordination.ZooKeeperFrontend.Tls;

namespace Coordination.Hosting.Http.ConsoleHosting;

/// <summary>The users of a silo's console. Each gets the identities that a client gets with the same credentials.</summary>
internal sealed class SiloUsers(SiloOptions options, LocalSuperuser local, ConsoleLinks links) : IUserDirectory
{
    private const string LocalScheme = "local";

    private static readonly Identity _super = new(AuthenticationScheme.Super, string.Empty);

    public string Hint => $"{AdministratorHint} The users of --console-users-file and SASL users log in with their passwords.";

    private string AdministratorHint =>
        !local.HasFile ? "The superuser logs in with its password, or with the link that 'coordination console-link' prints."
        : !options.HasClientPort ? $"An administrator's login is in the data folder, in the first line of {SuperuserFile.Prefix}*."
        : $"Run '{links.Command}' on the silo's machine, as the silo's user or as root, and open the link that it prints.";

    public ValueTask<ConsoleUser?> VerifyAsync(string name, string password, CancellationToken cancellationToken)
    {
        string digest = DigestOf(name, password).Id;
        return new(
            Match(AuthenticationScheme.Super, digest) ?? Match(AuthenticationScheme.Digest, password)
            ?? Match(AuthenticationScheme.Sasl, password) ?? Match(LocalScheme, password));

        ConsoleUser? Match(string scheme, string secret) =>
            Find(scheme, name).FirstOrDefault(user => IUserDirectory.AreEqual(user.Password, secret));
    }

    public IEnumerable<ConsoleUser> Find(string scheme, string name) => scheme switch
    {
        AuthenticationScheme.Super when options.SuperDigest is { } digest && digest.Split(':')[0] == name =>
            [Create(scheme, name, digest, [new Identity(AuthenticationScheme.Digest, digest), _super])],
        AuthenticationScheme.Digest when options.Console.Users.FindPassword(name) is { } password =>
            [Create(scheme, name, password, [DigestOf(name, password)])],
        AuthenticationScheme.Sasl => options.SaslPasswords[name].Select(password => Create(
            scheme, name, password, SecurityOptionsReader.SaslRights(options).IdentitiesOf(name))),
        LocalScheme when name == LocalSuperuser.Name =>
            [new(scheme, name, local.Password) { Identities = local.Identities, IsOfOneSilo = true }],
        ConsoleUser.LinkScheme => links.ListLogins().Select(UserOf).Where(user => user.Name == name),
        _ => [],
    };

    public ConsoleUser? RedeemLink(string token) => links.Redeem(token) is { } login ? UserOf(login) : null;

    public ConsoleUser? FindByCertificate(HttpContext http) =>
        http.Features.Get<TlsIdentities>()?.Identities is [var subject, ..] identities
            ? new ConsoleUser(subject.Scheme, subject.Id, "") { Identities = identities, IsReadOnly = IsReadOnly(subject.Id) }
            : null;

    private static string NameOf(Identity identity) =>
        identity.Scheme == AuthenticationScheme.Digest ? DigestIdentity.PublicNameOf(identity.Id) : identity.Id;

    private ConsoleUser UserOf(LinkLogin login)
    {
        string[] names = [.. login.Identities.Select(NameOf).Where(static name => name.Length > 0)];
        return new ConsoleUser(ConsoleUser.LinkScheme, names.FirstOrDefault("administrator"), login.Secret)
        {
            Identities = login.Identities,
            IsReadOnly = names.Any(name => options.Console.ReadOnlyUsers.Contains(name) || IsReadOnly(name)),
            IsOfOneSilo = true,
        };
    }

    // A subject contains commas, so the list of read-only users has common names.
    private bool IsReadOnly(string subject) =>
        subject.Split(',', '+').Any(part => part is ['C', 'N', '=', .. var name] && options.Console.ReadOnlyUsers.Contains(name));

    private ConsoleUser Create(string scheme, string name, string password, Identity[] identities) =>
        new(scheme, name, password) { Identities = identities, IsReadOnly = options.Console.ReadOnlyUsers.Contains(name) };

    private Identity DigestOf(string name, string password) =>
        DigestIdentity.FromCredentials(Encoding.UTF8.GetBytes($"{name}:{password}"), options.DigestAlgorithm);
}
