using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Client.Hosting;

/// <summary>A client whose servers are named in code. They can be another cluster, which must not receive the login of the
/// configuration. But the client must not create open znodes either while the application relies on the configured ACL.</summary>
/// <param name="registration">The call or the option that names the servers, for the error.</param>
/// <param name="remedy">How that registration uses the configuration instead.</param>
/// <param name="name">The name of the client's own subsection; null if it has none.</param>
internal sealed class ServersInCode(string registration, string remedy, string? name = null)
{
    /// <summary>Makes the start of the host fail if <see cref="Check"/> does.</summary>
    /// <param name="services">The services.</param>
    /// <param name="create">Creates the client, and so calls <see cref="Check"/> with its final options.</param>
    internal void CheckAtStart(IServiceCollection services, Action<IServiceProvider> create) =>
        StartChecks.Add(services, provider =>
        {
            if (FindProtection(provider.GetService<IConfiguration>()) is not null)
                create(provider);
        });

    /// <returns>The options.</returns>
    /// <exception cref="InvalidOperationException">The configuration has a login or an ACL, and the options have neither.
    /// </exception>
    /// <exception cref="FormatException">The configuration has an unknown key.</exception>
    internal CoordinationClientOptions Check(IConfiguration? configuration, CoordinationClientOptions options)
    {
        if (FindProtection(configuration) is { } path
            && options is { Sasl: null, Kerberos: null, Credentials: null or [], DefaultAcl: null })
        {
            throw new InvalidOperationException(
                $"{path} does not apply to {registration}, whose servers are named in code. {remedy}, or set a login or an ACL in "
                + "its options. The ACL [Acl.Open] keeps its znodes open");
        }
        return options;
    }

    private string? FindProtection(IConfiguration? configuration) =>
        configuration is null ? null : ClientSections.Of(configuration, name).FindProtection();
}
