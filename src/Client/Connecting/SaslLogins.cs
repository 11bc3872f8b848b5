using Coordination.Client.Connecting.Gss;

namespace Coordination.Client.Connecting;

/// <summary>Begins the SASL logins of a client, and decides which failures end the client.</summary>
/// <remarks>A failure of the first login is most likely a mistake in the configuration. After a first success, a failure has a
/// cause that can pass, such as a silo with an outdated users file, a changed password, an expired ticket or a wrong clock. It then
/// counts as a failed connection attempt, and the client retries.</remarks>
internal sealed class SaslLogins(CoordinationClientOptions options)
{
    private const string Operation = "kerberos";

    private bool _hasSucceeded;
    private bool _wasRejected;

    /// <summary>Whether a server has rejected the password since the last successful login.</summary>
    internal bool IsPasswordRejected { get; private set; }

    /// <returns>Null if the client does not log in.</returns>
    /// <exception cref="AuthenticationFailedException">The client has never had a ticket.</exception>
    /// <exception cref="IOException">The client has no ticket now.</exception>
    internal async Task<ISaslLogin?> BeginAsync(ServerAddress server, CancellationToken cancellationToken)
    {
        if (options.Kerberos is not { } kerberos)
            return options.Sasl is null ? null : new DigestMd5Login(options.SaslSource?.Read() ?? options.Sasl);
        try
        {
            return await KerberosTickets.Of(kerberos).BeginLoginAsync(kerberos.ServicePrincipal, server.Host, cancellationToken)
                .ConfigureAwait(false);
        }
        catch (KerberosException failure)
        {
            string reason = $"no ticket for {server.Host}: {failure.Message}";
            throw _hasSucceeded || failure.IsTransient
                ? new IOException($"Kerberos has {reason}")
                : new AuthenticationFailedException(Operation, reason);
        }
    }

    /// <exception cref="AuthenticationFailedException">The server has rejected the credential.</exception>
    /// <exception cref="IOException">The server has rejected this login, but a later one may succeed.</exception>
    internal async Task CompleteAsync(ITransportConnection transport, ISaslLogin login, CancellationToken cancellationToken)
    {
        try
        {
            await Handshake.LogInAsync(transport, login, cancellationToken).ConfigureAwait(false);
            _hasSucceeded = true;
            IsPasswordRejected = false;
        }
        catch (AuthenticationFailedException failure) when (options.Kerberos is { } kerberos)
        {
            KerberosTickets.Of(kerberos).Rejected();
            string reason = failure.Operation == Operation ? failure.Found! : "a rejected ticket; the server's log names the cause";
            // The first ticket can be an old one that another client of the process has cached. A keytab now provides a new one.
            bool retries = _hasSucceeded || (kerberos.Keytab is not null && !_wasRejected);
            _wasRejected = true;
            throw retries
                ? new IOException($"the login with Kerberos has failed: {reason}")
                : new AuthenticationFailedException(Operation, reason);
        }
        catch (AuthenticationFailedException failure)
        {
            options.SaslSource?.Rejected();
            IsPasswordRejected = true;
            if (_hasSucceeded)
                throw new IOException($"the SASL login has failed: {failure.Found}");
            throw;
        }
    }
}
