using System.Security.Cryptography;
using Coordination.Engine.Security;
using Coordination.Protocol;
using Coordination.Server;
using Coordination.Server.Sessions;
using Coordination.ZooKeeperFrontend.Connections;
using Coordination.ZooKeeperFrontend.Requests;
using Microsoft.Extensions.Logging;

namespace Coordination.ZooKeeperFrontend.Authentication;

/// <summary>Answers the sasl requests of one connection.</summary>
/// <remarks>The protocol does not name the mechanism. DIGEST-MD5 begins with an empty token, and GSSAPI with a ticket.</remarks>
internal sealed partial class SaslLogin(
    ClientChannel channel, ConnectionAuthentication authentication, Replica replica, FrontendOptions frontend,
    ServerStatistics statistics, TicketSigner signer, SemaphoreSlim threads, ILogger logger) : IDisposable
{
    private const int NonceBytes = 24;

    private readonly AuthenticationOptions _options = frontend.Authentication;
    private DigestMd5Exchange? _digest;
    private GssapiExchange? _gssapi;
    private CancellationTokenRegistration _removal;
    private bool _hasFailed;

    public async Task AnswerAsync(int xid, byte[] token, CancellationToken cancellationToken)
    {
        if (await EvaluateAsync(token, cancellationToken) is not { } result)
        {
            // Without an error, after which clients would not try again.
            Close($"its Kerberos login has waited for {frontend.ConnectTimeout.TotalSeconds} s behind others");
            return;
        }
        var error = result.Failure is null ? ErrorCode.Ok
            : _options.EnforcedSchemes.Contains(AuthenticationScheme.Sasl) ? ErrorCode.SessionClosedRequireSaslAuth
            : _options.AllowsFailedSasl ? ErrorCode.Ok
            : ErrorCode.AuthFailed;
        if (result.Failure is not null)
            statistics.FailedAuthentications.Count();
        if (result is { User: { } user, Password: { } password })
            _removal = _options.SaslUsers.RemovalOf(user, password).Register(() => Disconnect(user));
        Respond(xid, error, result);
        if (error != ErrorCode.Ok)
            Close($"SASL authentication failed: {result.Failure}");
        else if (result.Failure is not null && !_hasFailed)
            LogFailed(logger, channel.Remote, LogText.Of(result.Failure));
        _hasFailed |= result.Failure is not null;
    }

    public void Dispose()
    {
        _removal.Unregister();
        _gssapi?.Dispose();
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "SASL authentication of {Remote} failed: {Reason}; keeping its connection")]
    private static partial void LogFailed(ILogger logger, System.Net.EndPoint? remote, string reason);

    [LoggerMessage(
        Level = LogLevel.Information, Message = "Accepting Kerberos tickets for {Principal}; the default realm is {Realm}")]
    private static partial void LogKerberos(ILogger logger, string principal, string realm);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "Ignoring the passwords beside the Krb5LoginModule of the JAAS file, as ZooKeeper does")]
    private static partial void LogIgnoredPasswords(ILogger logger);

    // Null if no thread became free in time.
    private async ValueTask<SaslResult?> EvaluateAsync(byte[] token, CancellationToken cancellationToken)
    {
        if (_digest is null && _options.Kerberos is { } service && token.Length > 0)
            _gssapi ??= new GssapiExchange(service);
        if (_gssapi is null)
            return EvaluateDigest(token);
        if (!_gssapi.CanBlock)
            return _gssapi.Evaluate(token);
        if (!await threads.WaitAsync(frontend.ConnectTimeout, cancellationToken))
            return null;
        return await Task.Run(
            () =>
            {
                try
                {
                    return _gssapi.Evaluate(token);
                }
                finally
                {
                    threads.Release();
                }
            },
            CancellationToken.None);
    }

    private SaslResult EvaluateDigest(byte[] token)
    {
        if (_digest is null && token.Length > 0)
            return SaslResult.Failed("the client begins with a token, as for Kerberos, but the silo has no keytab");
        if (_options.SaslUsers.Passwords.Count == 0)
            return SaslResult.Failed("the client asks for DIGEST-MD5, but the silo has no users with passwords");
        _digest ??= new DigestMd5Exchange(_options.SaslUsers, Convert.ToBase64String(RandomNumberGenerator.GetBytes(NonceBytes)));
        return _digest.Evaluate(token) is { } answer
            ? new SaslResult(answer) { User = _digest.AuthenticatedUser, Password = _digest.ProvedPassword }
            : SaslResult.Failed("unknown user, wrong password or invalid token");
    }

    private void Respond(int xid, ErrorCode error, SaslResult result)
    {
        var outbox = channel.Outbox;
        string? passwordName = result is { User: { } user, Password: { } password } ? signer.NamePassword(user, password) : null;
        using (replica.Lock.EnterRead())
        {
            if (result.User is not null)
                authentication.AddSaslUser(result.User);
            channel.Session.Tracked.Identities = authentication.Caller.Identities;
            // A connection that has lost its session must not replace the login of the next connection.
            if (passwordName is not null && channel.Session.Tracked.AttachZxid == authentication.Caller.AttachZxid)
                channel.Session.Tracked.PasswordName = passwordName;
            using (outbox.BeginFrames())
            {
                int start = ResponseFrame.Begin(outbox.Buffer, xid, 0, error);
                outbox.Buffer.WriteBuffer(result.Token);
                ResponseFrame.End(outbox.Buffer, start);
            }
        }
        channel.Count(0, 1);
        outbox.Flush();
    }

    // The session stays open for its full timeout, so that a client with another password keeps its locks.
    private void Disconnect(string user)
    {
        channel.TouchSession();
        channel.Abort();
        channel.LogClosing($"the password of {user} was removed from the users file");
    }

    private void Close(string reason)
    {
        channel.LogClosing(reason);
        channel.End();
    }

    public sealed class Factory
    {
        private readonly Func<ClientChannel, ConnectionAuthentication, SaslLogin> _create;

        public Factory(
            Replica replica, FrontendOptions options, ServerStatistics statistics, TicketSigner signer, ILogger<SaslLogin> logger)
        {
            // Tickets are verified on threads of the pool. Many logins at once must leave some of them to other clients.
            var threads = new SemaphoreSlim(Math.Clamp(Environment.ProcessorCount / 2, 1, 4));
            _create = (channel, authentication) =>
                new(channel, authentication, replica, options, statistics, signer, threads, logger);
            if (options.Authentication is not { Kerberos: { } kerberos })
                return;
            LogKerberos(logger, kerberos.Principal, kerberos.Ids.DefaultRealm);
            if (options.Authentication.IgnoresPasswords)
                LogIgnoredPasswords(logger);
        }

        public SaslLogin Create(ClientChannel channel, ConnectionAuthentication authentication) => _create(channel, authentication);
    }
}
