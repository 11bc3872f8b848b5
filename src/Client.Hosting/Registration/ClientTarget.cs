namespace Coordination.Client.Hosting;

/// <summary>The servers, the root and the login of an application, for a connection outside its services.</summary>
/// <param name="connectionString">The string as it is configured.</param>
/// <param name="options">The options of the client.</param>
internal class ClientTarget(string connectionString, CoordinationClientOptions options)
{
    internal CoordinationClientOptions Options => options;

    // The application's callback can create new credentials and TLS options each time, so these are not compared by reference.
    private object Key => (
        GetType(), connectionString, options.ConnectionString, options.Sasl, options.Kerberos, options.Tls is null,
        string.Join(',', options.Credentials.Select(static one => Convert.ToBase64String(one.Data.Span))));

    /// <summary>Whether both lead to the same znodes, with the same login.</summary>
    internal bool IsSameAs(ClientTarget other) => Key.Equals(other.Key);

    /// <summary>Ignores the servers and the root that the application's callback has set.</summary>
    internal ClientTarget WithConfiguredString() => new(connectionString, options with { ConnectionString = connectionString });

    internal virtual ISettingsConnection Open() => new SettingsConnection(new CoordinationClient(options), ownsClient: true);
}
