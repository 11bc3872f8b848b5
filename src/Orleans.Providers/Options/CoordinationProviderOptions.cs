using Coordination.Protocol;

namespace Orleans.Configuration;

/// <summary>The options that all Orleans providers for Coordination and Apache ZooKeeper have.</summary>
/// <remarks>Without a <see cref="ConnectionString"/> or a <see cref="ServiceKey"/>, a provider uses the application's
/// <see cref="Coordination.Client.ICoordinationClient"/>.
/// <para>When a silo starts without a server, clustering waits for Orleans' MaxJoinAttemptTime instead of the operation's timeout.
/// A silo that stops during an outage retries its last writes until the host's ShutdownTimeout.</para></remarks>
public abstract class CoordinationProviderOptions
{
    private protected CoordinationProviderOptions()
    {
    }

    /// <summary>The servers, <c>host:port,host:port/chroot</c>, for a separate client. Providers with the same string share it.
    /// It has the options of the application's client if that has the same string. Otherwise, a string from the provider's
    /// section of the configuration has those of <c>Coordination:Client</c>, and a string from code has the defaults.</summary>
    public string? ConnectionString { get; set; }

    /// <summary>The key with which the application has registered the client.</summary>
    public object? ServiceKey { get; set; }

    /// <summary>The znode below which the provider stores its data; <c>/orleans</c> by default. It need not exist.</summary>
    public string Root { get; set; } = "/orleans";

    /// <summary>The ACL of the znodes that the provider creates; null for the default ACL of its client.</summary>
    public IReadOnlyList<Acl>? Acl { get; set; }

    /// <summary>How long an operation is retried while the servers are unavailable, before it fails with a
    /// <see cref="TimeoutException"/>. Positive and at most 24 days; 20 seconds by default, which is less than Orleans' timeout of
    /// a call.</summary>
    public TimeSpan OperationTimeout { get; set; } = TimeSpan.FromSeconds(20);

    /// <summary>The string that the provider's section has set, and its name in <c>ConnectionStrings</c> if it has one.</summary>
    internal (string? Servers, string? Name) Configured { get; set; }

    /// <summary>About the configuration. They do not fail the start, because other tools may add keys to the section.</summary>
    internal IReadOnlyList<string> Warnings { get; set; } = [];

    /// <returns>Null if the options are valid.</returns>
    internal virtual string? FindError()
    {
        if (ConnectionString is not null && ServiceKey is not null)
            return $"set either {nameof(ConnectionString)} or {nameof(ServiceKey)}, not both";
        if (Root != "/" && (Root is not ['/', ..] || Root[1..].Split('/').Any(static name => name is "" or "." or "..")))
            return $"{nameof(Root)} must be the path of a znode, such as /orleans, but is '{Root}'";
        if (Acl is { Count: 0 })
            return $"{nameof(Acl)} must have an entry, or be null";
        return OperationTimeout <= TimeSpan.Zero || OperationTimeout > TimeSpan.FromDays(24)
            ? $"{nameof(OperationTimeout)} must be positive and at most 24 days, but is {OperationTimeout}"
            : null;
    }
}

/// <summary>Configures the membership table of silos, or the list of gateways of an Orleans client.</summary>
public sealed class CoordinationClusteringOptions : CoordinationProviderOptions;

/// <summary>Configures the table of reminders.</summary>
public sealed class CoordinationReminderOptions : CoordinationProviderOptions;
