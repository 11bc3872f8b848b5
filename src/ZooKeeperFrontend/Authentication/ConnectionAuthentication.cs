using System.Net;
using System.Text;
using Coordination.Engine.Requests;
using Coordination.Engine.Security;
using Coordination.Protocol;
using Coordination.ZooKeeperFrontend.Requests;

namespace Coordination.ZooKeeperFrontend.Authentication;

/// <summary>The identities of one connection, and the requests about them: auth and whoAmI.</summary>
/// <remarks>Changed by the thread that reads the connection's requests, under the replica's lock.</remarks>
internal sealed class ConnectionAuthentication
{
    private static readonly Identity _super = new(AuthenticationScheme.Super, string.Empty);
    private static readonly byte[] _namePrefix = Encoding.UTF8.GetBytes(ClientNames.Prefix);

    private readonly AuthenticationOptions _options;

    public ConnectionAuthentication(AuthenticationOptions options, Caller caller)
    {
        _options = options;
        Caller = caller;
        IsRequired = _options.RequiresLogin(Caller.Identities);
    }

    public Caller Caller { get; private set; }

    /// <summary>Whether the client must authenticate before any other request.</summary>
    public bool IsRequired { get; private set; }

    /// <inheritdoc cref="AuthenticationOptions.ExistsChecksAcl"/>
    public bool ExistsChecksAcl => _options.ExistsChecksAcl;

    /// <summary>The identities of a connection whose client has not authenticated.</summary>
    /// <param name="address">The client's address; null if it is unknown.</param>
    public static IEnumerable<Identity> InitialIdentities(AuthenticationOptions options, IPAddress? address)
    {
        if (address is not null)
            yield return new Identity(AuthenticationScheme.Ip, address.ToString());
        if (options.SkipsAcls)
            yield return _super;
    }

    /// <summary>Answers an auth request.</summary>
    /// <returns>Null for success; otherwise, why the connection must be closed.</returns>
    /// <exception cref="MalformedRecordException">The record cannot be decoded; nothing was written.</exception>
    public string? AnswerAuth(JuteBuffer buffer, int xid, ref JuteReader record)
    {
        record.ReadInt(); // the type, which is always 0
        string scheme = record.ReadString();
        var credentials = record.ReadUtf8(out bool isNull);
        if (scheme == ClientNames.Scheme && credentials.StartsWith(_namePrefix))
            Caller = Caller with { ClientName = ClientNames.Clean(Encoding.UTF8.GetString(credentials[_namePrefix.Length..])) };
        // The client's address is known already.
        bool isAuthenticated = scheme == AuthenticationScheme.Ip
            || (scheme == AuthenticationScheme.Digest && !isNull && TryAddDigest(credentials));
        ResponseFrame.Write(buffer, xid, 0, isAuthenticated ? ErrorCode.Ok : ErrorCode.AuthFailed);
        return isAuthenticated ? null : $"authentication with the scheme {scheme} failed";
    }

    public void AddSaslUser(string user)
    {
        foreach (var identity in _options.SaslRights.IdentitiesOf(user))
            Add(identity);
    }

    public void AnswerWhoAmI(JuteBuffer buffer, int xid, long zxid)
    {
        int start = ResponseFrame.Begin(buffer, xid, zxid, ErrorCode.Ok);
        var identities = Array.FindAll(Caller.Identities, static identity => identity.Scheme != AuthenticationScheme.AnySasl);
        buffer.WriteInt(identities.Length);
        foreach (var identity in identities)
        {
            buffer.WriteString(identity.Scheme);
            // The name of a digest, without the hash of its password.
            buffer.WriteString(
                identity.Scheme == AuthenticationScheme.Digest ? identity.Id.Split(':', 2)[0] : identity.Id);
        }
        ResponseFrame.End(buffer, start);
    }

    private bool TryAddDigest(ReadOnlySpan<byte> credentials)
    {
        if (Caller.Identities.Length >= IdentityLimits.MaxCount)
            return false;
        var identity = DigestIdentity.FromCredentials(credentials, _options.DigestAlgorithm);
        if (IdentityLimits.AreTooLong(Caller.With(identity).Identities))
            return false;
        if (_options.GrantsSuperuser(identity))
            Add(_super);
        Add(identity);
        return true;
    }

    private void Add(Identity identity)
    {
        Caller = Caller.With(identity);
        IsRequired = _options.RequiresLogin(Caller.Identities);
    }
}
