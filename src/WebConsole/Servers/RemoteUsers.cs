using System.Collections.Concurrent;
using Coordination.WebConsole.Access;

namespace Coordination.WebConsole.Servers;

/// <summary>The users of a console for any ZooKeeper: the operator who has started it, the users of a file, and the SASL users and
/// the superuser, whom the server verifies.</summary>
/// <param name="options">The options of the operator's client.</param>
/// <param name="operatorPassword">The password of <see cref="OperatorName"/>.</param>
/// <param name="findPassword">Finds the present password of a digest user.</param>
/// <param name="readOnly">The names of the users who may only read.</param>
internal sealed class RemoteUsers(
    CoordinationClientOptions options, string operatorPassword, Func<string, string?> findPassword,
    IReadOnlySet<string> readOnly) : IUserDirectory
{
    public const string OperatorName = "operator";

    private const string Operator = "console";
    private const string Digest = "digest";
    private const string Sasl = "sasl";

    // The server has accepted each of these, so its configuration bounds their number.
    private readonly ConcurrentDictionary<(string Scheme, string Name), ConsoleUser> _verified = new();

    public string Hint => $"The command coordination console has printed the password of the user {OperatorName}. "
        + "The users of its --users-file, the server's SASL users and its superuser can log in, too.";

    /// <summary>Only the operator has the identities of the command line. The certificate is needed to connect at all.</summary>
    public CoordinationClientOptions OptionsFor(ConsoleUser? user) => user?.Scheme == Operator ? options : options with
    {
        Credentials = user?.Scheme == Digest ? [Credential.Digest(user.Name, user.Password)] : [],
        Sasl = user?.Scheme == Sasl ? new SaslCredential(user.Name, user.Password) : null,
        Kerberos = null,
    };

    public async ValueTask<ConsoleUser?> VerifyAsync(string name, string password, CancellationToken cancellationToken)
    {
        foreach (string scheme in (string[])[Operator, Digest, Sasl])
        {
            if (Find(scheme, name).FirstOrDefault(user => IUserDirectory.AreEqual(user.Password, password)) is { } known)
                return known;
        }
        foreach (var user in (ConsoleUser[])[Create(Sasl, name, password), Create(Digest, name, password)])
        {
            if (name.Length > 0 && await IsAcceptedAsync(user, cancellationToken))
                return _verified[(user.Scheme, name)] = user;
        }
        return null;
    }

    public IEnumerable<ConsoleUser> Find(string scheme, string name) =>
        (scheme, name) == (Operator, OperatorName) ? [Create(scheme, name, operatorPassword)]
        : scheme == Digest && findPassword(name) is { } password ? [Create(scheme, name, password)]
        : _verified.TryGetValue((scheme, name), out var verified) ? [verified]
        : [];

    public ConsoleUser? RedeemLink(string token) => null;

    public ConsoleUser? FindByCertificate(HttpContext http) => null;

    private ConsoleUser Create(string scheme, string name, string password) =>
        new(scheme, name, password) { IsReadOnly = readOnly.Contains(name) };

    // A server accepts any digest, so only the superuser's counts. A server that ignores ACLs may make every client the
    // superuser, which a client without credentials reveals.
    private async Task<bool> IsAcceptedAsync(ConsoleUser user, CancellationToken cancellationToken) => user.Scheme == Sasl
        ? await HasIdentityAsync(user, Sasl, cancellationToken)
        : await HasIdentityAsync(user, "super", cancellationToken) && !await HasIdentityAsync(null, "super", cancellationToken);

    private async Task<bool> HasIdentityAsync(ConsoleUser? user, string scheme, CancellationToken cancellationToken)
    {
        try
        {
            await using var client = await CoordinationClient.ConnectAsync(OptionsFor(user), cancellationToken);
            return (await client.WhoAmIAsync(cancellationToken)).Any(identity => identity.Scheme == scheme);
        }
        catch (CoordinationException e) when (e is AuthenticationFailedException || e.Code == ErrorCode.Unimplemented)
        {
            return false;
        }
    }
}
