using System.Net;
using System.Security.Cryptography;
using System.Text;
using Coordination.Engine.Security;
using Coordination.Hosting.Options;
using Coordination.Protocol;
using Coordination.Server;
using Coordination.Server.Cluster;

namespace Coordination.Hosting.Http.ConsoleHosting;

/// <summary>A login that an administrator has passed on to a link.</summary>
/// <param name="Identities">The identities of the administrator, without the address.</param>
/// <param name="Passwords">The passwords that its SASL users had then. The removal of one ends the login.</param>
/// <param name="Secret">The token of the link, and after its use the secret with which the cookie is signed.</param>
/// <param name="Created">The timestamp of the link.</param>
internal sealed record LinkLogin(Identity[] Identities, (string User, string Password)[] Passwords, string Secret, long Created);

/// <summary>Makes the links that log in to the console. They are only in memory, so they work only at this silo.</summary>
internal sealed class ConsoleLinks(SiloOptions options, TimeProvider time) : IControlHandler
{
    // For the unused links, and for the logins. A further one displaces the oldest.
    private const int MaxCount = 100;

    private static readonly TimeSpan _lifetime = TimeSpan.FromMinutes(10);

    private readonly Lock _lock = new();
    private readonly List<LinkLogin> _unused = [], _used = [];

    public IEnumerable<ControlOperation> Operations =>
        [new(OperationCode.ConsoleLink, ControlAccess.Administrator, (_, caller, _) => Task.FromResult(Answer(caller)))];

    /// <summary>The command that makes a link on this machine.</summary>
    public string Command =>
        $"coordination console-link --servers {new IPEndPoint(OrLoopback(ClientPort.Address), ClientPort.Port)}";

    private IPEndPoint ClientPort => options.ClientEndPoint;

    /// <summary>Returns the URL of a new link.</summary>
    /// <param name="identities">The identities with which it logs in.</param>
    /// <param name="isForThisMachine">Whether it names a loopback address if the silo listens on all.</param>
    public string Create(Identity[] identities, bool isForThisMachine)
    {
        var passwords = identities.Where(static identity => identity.Scheme == AuthenticationScheme.Sasl)
            .SelectMany(user => options.SaslPasswords[user.Id], static (user, password) => (user.Id, password));
        var link = new LinkLogin(
            [.. identities.Where(static identity => identity.Scheme != AuthenticationScheme.Ip)], [.. passwords], NewSecret(),
            time.GetTimestamp());
        lock (_lock)
            Add(_unused, link);
        string scheme = options.Console.Tls is null ? Uri.UriSchemeHttp : Uri.UriSchemeHttps;
        var address = options[KnownOptions.HttpAddress];
        string host = IsWildcard(address) && !isForThisMachine
            ? ConfigText.HostOf(options.ReportedAddress)
            : $"{OrLoopback(address)}";
        string path = $"{options.Console.PathPrefix}/login/link";
        return new UriBuilder(scheme, host, options.HttpPort, path, $"?token={link.Secret}").ToString();
    }

    /// <summary>Uses a link; null if its token is unknown, used or too old.</summary>
    public LinkLogin? Redeem(string token)
    {
        byte[] given = Encoding.UTF8.GetBytes(token);
        lock (_lock)
        {
            _unused.RemoveAll(link => time.GetElapsedTime(link.Created) > _lifetime || !HasItsPasswords(link));
            int index = _unused.FindIndex(
                link => CryptographicOperations.FixedTimeEquals(Encoding.UTF8.GetBytes(link.Secret), given));
            if (index < 0)
                return null;
            // The token is in the history of a browser, and in the logs of proxies.
            var login = _unused[index] with { Secret = NewSecret() };
            _unused.RemoveAt(index);
            Add(_used, login);
            return login;
        }
    }

    /// <summary>Returns the logins of the links that were used. Their cookies limit how long they last.</summary>
    public List<LinkLogin> ListLogins()
    {
        lock (_lock)
        {
            _used.RemoveAll(login => !HasItsPasswords(login));
            return [.. _used];
        }
    }

    private static string NewSecret() => RandomNumberGenerator.GetHexString(32, lowercase: true);

    private static bool IsWildcard(IPAddress address) => address.Equals(IPAddress.Any) || address.Equals(IPAddress.IPv6Any);

    private static IPAddress OrLoopback(IPAddress address) => IsWildcard(address) ? IPAddress.Loopback : address;

    private static void Add(List<LinkLogin> list, LinkLogin login)
    {
        if (list.Count == MaxCount)
            list.RemoveAt(0);
        list.Add(login);
    }

    private bool HasItsPasswords(LinkLogin login) =>
        login.Passwords.All(one => options.SaslPasswords[one.User].Contains(one.Password));

    private (ErrorCode, byte[]) Answer(ControlCaller caller)
    {
        if (!caller.IsPermitted)
            return (ErrorCode.NoAuth, []);
        bool isLocal = caller.Remote is IPEndPoint { Address: var address } && IPAddress.IsLoopback(address);
        using var buffer = new JuteBuffer();
        buffer.WriteString(options.HttpPort != 0 && options.Console.IsEnabled ? Create(caller.Session.Identities, isLocal) : "");
        return (ErrorCode.Ok, buffer.WrittenSpan.ToArray());
    }
}
