using System.Collections.Concurrent;
using Coordination.Client.Connecting.Gss;

namespace Coordination.Client.Connecting;

/// <summary>The tickets of one principal. The clients of a process share them, so that they rarely need the KDC.</summary>
internal sealed class KerberosTickets
{
    private static readonly ConcurrentDictionary<(string?, string?, string?), KerberosTickets> s_all = [];

    // A call for a KDC that does not respond cannot be cancelled. It blocks one thread, however often the clients retry.
    private readonly SemaphoreSlim _gate = new(1);
    private readonly KerberosCredential _credential;
    private readonly string? _cache;
    private volatile bool _areRejected;

    private KerberosTickets(KerberosCredential credential)
    {
        _credential = credential;
        // The tickets of a keytab must not replace those in the user's cache.
        _cache = credential.Keytab is null ? credential.TicketCache : $"MEMORY:{Guid.NewGuid():N}";
    }

    internal static KerberosTickets Of(KerberosCredential credential) =>
        s_all.GetOrAdd((credential.Principal, credential.Keytab, credential.TicketCache), _ => new KerberosTickets(credential));

    /// <summary>Gets a ticket for a server. It reads the cache again, which another program may have renewed.</summary>
    /// <exception cref="KerberosException">There is no ticket.</exception>
    internal async Task<GssapiLogin> BeginLoginAsync(string servicePrincipal, string host, CancellationToken cancellationToken)
    {
        await _gate.WaitAsync(cancellationToken).ConfigureAwait(false);
        var beginning = Task.Run(() => BeginLogin(servicePrincipal, host), CancellationToken.None);
        return await beginning.WaitAsync(cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Notes that a server has rejected a ticket. Its key may have changed, so a keytab provides new tickets.</summary>
    internal void Rejected() => _areRejected = _credential.Keytab is not null;

    private static GssHandle ImportService(string pattern, string host) =>
        pattern.Replace(KerberosCredential.HostPlaceholder, $"/{host.ToLowerInvariant()}", StringComparison.Ordinal) is var name
        && !name.Contains('@', StringComparison.Ordinal) && name.Split('/') is [var service, var instance]
            ? GssLibrary.ImportService(service, instance)
            : GssLibrary.ImportPrincipal(name);

    private GssapiLogin BeginLogin(string servicePrincipal, string host)
    {
        GssHandle? credential = null, service = null;
        try
        {
            if (_areRejected)
            {
                _areRejected = false;
                Krb5Library.DestroyCache(_cache!);
            }
            service = ImportService(servicePrincipal, host);
            credential = Acquire();
            return new GssapiLogin(credential, service);
        }
        catch
        {
            credential?.Dispose();
            service?.Dispose();
            throw;
        }
        finally
        {
            _gate.Release();
        }
    }

    private GssHandle Acquire()
    {
        try
        {
            return GssCredential.ForInitiator(_credential.Principal, _credential.Keytab, _cache);
        }
        // If the keytab is of no use, the library only reports that there is no cache.
        catch (KerberosException failure) when (_credential.Keytab is { } keytab && failure.Error == KerberosError.NoTicketCache)
        {
            throw new KerberosException(
                $"the keytab {keytab} is missing, is unreadable, or has no key for {_credential.Principal ?? "any principal"}");
        }
    }
}
