using System.Formats.Asn1;
using Coordination.Client.Connecting.Gss;

namespace Coordination.ZooKeeperFrontend.Authentication;

/// <summary>The server's side of a GSSAPI login (RFC 4752) on one connection.</summary>
/// <remarks>The client sends its ticket, the server offers a security layer, and the client chooses it. After a failure the client
/// must reconnect to try again.</remarks>
internal sealed class GssapiExchange(KerberosService service) : IDisposable
{
    // Active Directory's limit for a token with all of a user's groups.
    private const int MaxTokenLength = 65_535;

    private readonly GssContext _context = new();
    private State _state = State.Initial;
    private string? _user;

    private enum State
    {
        Initial,
        ServerAuthenticated,
        Offered,
        Ended,
    }

    // The OID of Kerberos, and the id of an AP-REQ (RFC 4121, 4.1).
    private static ReadOnlySpan<byte> TicketPrefix =>
        [0x06, 0x09, 0x2a, 0x86, 0x48, 0x86, 0xf7, 0x12, 0x01, 0x02, 0x02, 0x01, 0x00];

    /// <summary>Whether the next token needs the keytab and the replay cache, which are files.</summary>
    public bool CanBlock => _state == State.Initial;

    /// <summary>Evaluates the client's next token.</summary>
    public SaslResult Evaluate(byte[] token)
    {
        var state = _state;
        _state = State.Ended;
        try
        {
            return state switch
            {
                _ when token.Length > MaxTokenLength => throw new KerberosException($"the token has {token.Length} bytes"),
                State.Initial => Accept(token),
                State.ServerAuthenticated when token.Length == 0 => Offer(),
                // The size and the authorization id that follow are ignored. After an empty response instead of none, the Java
                // client would hold back its requests.
                State.Offered when _context.Unwrap(token) is [GssContext.NoSecurityLayer, _, _, _, ..] =>
                    new(null) { User = _user },
                State.Offered => throw new KerberosException("the client asks for a security layer, but the silo offers none"),
                _ => throw new KerberosException("unexpected token"),
            };
        }
        catch (KerberosException failure)
        {
            return SaslResult.Failed($"Kerberos: {service.Explain(failure)}");
        }
        finally
        {
            if (_state == State.Ended)
                _context.Dispose();
        }
    }

    public void Dispose() => _context.Dispose();

    private static bool IsTicket(byte[] token) =>
        token is [0x60, ..] && AsnDecoder.TryReadEncodedValue(token, AsnEncodingRules.BER, out _, out int start, out _, out _)
        && token.AsSpan(start).StartsWith(TicketPrefix);

    private SaslResult Accept(byte[] token)
    {
        if (!IsTicket(token))
            throw new KerberosException("the token is no Kerberos ticket; other mechanisms, such as SPNEGO, are not supported");
        var (response, principal) = _context.Accept(service.Credential, token);
        _user = service.Ids.IdOf(principal);
        // The Java client does not ask for mutual authentication.
        if (response.Length == 0)
            return Offer();
        _state = State.ServerAuthenticated;
        return new SaslResult(response);
    }

    // As in ZooKeeper: no security layer, and buffers of 65,536 bytes.
    private SaslResult Offer()
    {
        byte[] offer = _context.Wrap([GssContext.NoSecurityLayer, 1, 0, 0]);
        _state = State.Offered;
        return new SaslResult(offer);
    }
}
