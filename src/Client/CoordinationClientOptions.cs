using System.Diagnostics.Metrics;
using System.Net;
using System.Net.Security;
using Coordination.Client.Connecting;
using Coordination.Protocol;
using Microsoft.Extensions.Logging;

namespace Coordination.Client;

/// <summary>Configures a <see cref="CoordinationClient"/>.</summary>
/// <remarks>The constructor of the client validates the options. Unless stated otherwise, durations must be positive and at most 24
/// days.</remarks>
public sealed record CoordinationClientOptions
{
    /// <summary>The servers and an optional root path: <c>host:port,host:port/root</c>. The default port is 2181. All paths of the
    /// client are relative to the root. With a <see cref="Transport"/>, only the root is used, and servers may be
    /// omitted.</summary>
    /// <remarks>A name with several addresses counts as a list of these servers. It is resolved again for each round of connection
    /// attempts.</remarks>
    public required string ConnectionString { get; init; }

    /// <summary>The name under which silos show the client's session, locks and changes; empty for none. At most 200 bytes in
    /// UTF-8, without control or formatting characters. By default <c>application@machine:pid</c>.</summary>
    /// <remarks>It is no identity: it need not be unique, and ACLs ignore it. It is not sent to Apache ZooKeeper.</remarks>
    public string ClientName { get; init; } = ClientNames.Default;

    /// <summary>The requested session timeout. The server adjusts it to its own limits, usually 2 to 20 ticks, and the client
    /// then logs a warning. 10 seconds by default.</summary>
    public TimeSpan SessionTimeout { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>The timeout of one connection attempt, including TLS, login and attaching the session. 5 seconds by
    /// default.</summary>
    /// <remarks>With several servers, an attempt to attach a session also ends after its share of the session timeout, and attempts
    /// to open a session overlap.</remarks>
    public TimeSpan ConnectTimeout { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>How long <see cref="CoordinationClient.ConnectAsync(CoordinationClientOptions, CancellationToken)"/> waits for a
    /// server before it throws a <see cref="ConnectionLossException"/> with the last failure of each server. By default
    /// <see cref="Timeout.InfiniteTimeSpan"/>, so that a program can start before its servers.</summary>
    public TimeSpan InitialConnectTimeout { get; init; } = Timeout.InfiniteTimeSpan;

    /// <summary>How long a request waits for a connection before it fails with a <see cref="ConnectionLossException"/>. 30 seconds
    /// by default. The client checks it after each failed connection attempt.</summary>
    public TimeSpan RequestTimeout { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>The delay after the client has tried all servers once without success. It doubles after each further round, with
    /// random jitter. 50 milliseconds by default.</summary>
    public TimeSpan ShortestRetryDelay { get; init; } = TimeSpan.FromMilliseconds(50);

    /// <summary>The maximum delay between two rounds of connection attempts. 2 seconds by default.</summary>
    public TimeSpan LongestRetryDelay { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>Whether the client may use a read-only server while no read-write server can be reached. False by
    /// default.</summary>
    /// <remarks>Corresponds to <c>canBeReadOnly</c> in ZooKeeper's client. A server is read-only when it has lost the other servers
    /// or its database. Its data may be stale, and it does not keep the session alive. The client looks for a read-write server in
    /// the meantime; if it does not find one before the timeout, the session expires.</remarks>
    public bool AllowReadOnly { get; init; }

    /// <summary>Whether the client moves its session to a silo with fewer clients by itself. True by default.</summary>
    /// <remarks>A move delays requests for a few round trips. It fails no request, loses no event, and changes no state. The client
    /// stays while the application has a watch that could miss an event, and never moves on Apache ZooKeeper.</remarks>
    public bool AllowRebalancing { get; init; } = true;

    /// <summary>How long the disposal of a client waits for the server to close the session. After that, the session ends by its
    /// timeout. 5 seconds by default.</summary>
    public TimeSpan CloseTimeout { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>The identities that are added to each connection.</summary>
    public IReadOnlyList<Credential> Credentials { get; init; } = [];

    /// <summary>The user for a SASL login; null for none.</summary>
    /// <remarks>If the first login is rejected, the client ends with an <see cref="AuthenticationFailedException"/>. It retries
    /// later logins like connection attempts. A client that a host has created from the section <c>Coordination:Client</c> reads
    /// the user and the password there again for each login.</remarks>
    public SaslCredential? Sasl
    {
        get;
        init
        {
            field = value;
            SaslSource = null;
        }
    }

    /// <summary>The identity for a SASL login with Kerberos, instead of <see cref="Sasl"/>; null for none.</summary>
    /// <remarks>If the first login fails, the client ends with an <see cref="AuthenticationFailedException"/>, unless the KDC
    /// cannot be reached. It retries later logins like connection attempts.</remarks>
    public KerberosCredential? Kerberos { get; init; }

    /// <summary>The ACL of each znode that the client creates without an ACL of its own, at or below its root. That includes the
    /// znodes of recipes, and parents. With the default of null, a plain create gives everyone all permissions, and a recipe copies
    /// the ACL of the parent and adds all permissions for the client's login.</summary>
    /// <remarks>It needs at least one entry. Existing znodes keep their ACLs. Recipes need the permissions to read, write, create
    /// and delete.</remarks>
    public IReadOnlyList<Acl>? DefaultAcl { get; init; }

    /// <summary>The TLS settings; null for a connection without TLS. By default,
    /// <see cref="SslClientAuthenticationOptions.TargetHost"/> is the host in the connection string.</summary>
    public SslClientAuthenticationOptions? Tls { get; init; }

    /// <summary>Creates the connections; null for TCP connections to the servers in <see cref="ConnectionString"/>.</summary>
    public IClientTransport? Transport { get; init; }

    /// <summary>How many requests may be in flight; further ones wait. At least 1; 1024 by default.</summary>
    public int MaxInFlight { get; init; } = 1024;

    /// <summary>How many requests may wait; further ones fail with <see cref="ErrorCode.ThrottledOperation"/>. At least 1;
    /// 65,536 by default.</summary>
    public int MaxWaiting { get; init; } = 65_536;

    /// <summary>The maximum length of a request, in bytes. Longer requests fail in the client, because a server would close the
    /// connection. It should match the servers' <c>jute.maxbuffer</c>. At least 1024; 1,048,575 by default.</summary>
    public int LongestRequest { get; init; } = 1_048_575;

    /// <summary>The maximum length of a response, in bytes. A longer one fails its request and closes the connection. At least
    /// 1024; 64 MiB by default.</summary>
    public int LongestReply { get; init; } = 64 * 1024 * 1024;

    /// <summary>Creates the client's logger; null for no log.</summary>
    public ILoggerFactory? LoggerFactory { get; init; }

    /// <summary>Creates the meter of the client and its recipes; null for a meter that the process shares. A host sets its
    /// own factory.</summary>
    public IMeterFactory? MeterFactory { get; init; }

    /// <summary>The clock for timeouts, delays and timers.</summary>
    public TimeProvider TimeProvider { get; init; } = TimeProvider.System;

    /// <summary>Provides the later values of <see cref="Sasl"/>; null if it does not change. Setting <see cref="Sasl"/> removes
    /// it.</summary>
    internal ISaslSource? SaslSource { get; init; }

    /// <summary>Returns further credentials for one connection, which no other server may receive. It may block.</summary>
    internal Func<ServerAddress, Credential[]>? ServerCredentials { get; init; }

    /// <summary>Returns the addresses of a name. It may block.</summary>
    internal Func<string, IPAddress[]> Resolver { get; init; } = Dns.GetHostAddresses;

    /// <summary>Returns options that connect only to one server, without a root.</summary>
    internal CoordinationClientOptions For(ServerAddress server) => this with
    {
        ConnectionString = server.Entry.ToString(),
        Resolver = server.SharesName ? _ => server.Addresses : Resolver,
        AllowRebalancing = false,
    };

    internal void Validate()
    {
        ConnectionTarget.Of(this);
        Kerberos?.Validate(this);
        AclDefaults.Validate(DefaultAcl, nameof(DefaultAcl));
        ClientNames.Validate(ClientName, nameof(ClientName));
        CheckPositive(SessionTimeout, nameof(SessionTimeout));
        CheckPositive(ConnectTimeout, nameof(ConnectTimeout));
        if (InitialConnectTimeout != Timeout.InfiniteTimeSpan)
            CheckPositive(InitialConnectTimeout, nameof(InitialConnectTimeout));
        CheckPositive(RequestTimeout, nameof(RequestTimeout));
        CheckPositive(ShortestRetryDelay, nameof(ShortestRetryDelay));
        CheckPositive(LongestRetryDelay, nameof(LongestRetryDelay));
        CheckPositive(CloseTimeout, nameof(CloseTimeout));
        ArgumentOutOfRangeException.ThrowIfLessThan(MaxInFlight, 1);
        ArgumentOutOfRangeException.ThrowIfLessThan(MaxWaiting, 1);
        ArgumentOutOfRangeException.ThrowIfLessThan(LongestRequest, 1024);
        ArgumentOutOfRangeException.ThrowIfLessThan(LongestReply, 1024);
    }

    private static void CheckPositive(TimeSpan value, string name)
    {
        if (value <= TimeSpan.Zero || value.TotalMilliseconds > int.MaxValue)
            throw new ArgumentOutOfRangeException(name, value, "must be positive, and not more than 24 days");
    }
}
