using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Client.Hosting;

/// <summary>How the application's client connects, for a provider that opens a client of its own.</summary>
internal sealed class ApplicationConnection(
    string connectionString, Func<IServiceProvider, CoordinationClientOptions, CoordinationClientOptions> configure)
{
    /// <summary>Adds the application's login, default ACL and other options, if both have the same connection string.</summary>
    /// <remarks>Another string can name another cluster, which must not get the login. A callback that chooses other servers or
    /// another root must not move the provider's data.</remarks>
    /// <returns>Null if the application connects elsewhere.</returns>
    internal CoordinationClientOptions? Apply(IServiceProvider services, CoordinationClientOptions defaults)
    {
        if (NamedConnectionString.Resolve(connectionString, services.GetService<IConfiguration>()) != defaults.ConnectionString)
            return null;
        var options = configure(services, defaults);
        return options.ConnectionString == defaults.ConnectionString && options.Transport is null ? options : null;
    }
}
