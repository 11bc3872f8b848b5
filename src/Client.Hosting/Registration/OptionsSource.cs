using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Client.Hosting;

/// <summary>Gives a client the options of the configuration if its servers come from there, and then those of its callback.
/// </summary>
/// <param name="connectionString">The servers, or a <see cref="NamedConnectionString"/>.</param>
/// <param name="call">The registration, for errors.</param>
/// <param name="key">The key of the client, if that is a text.</param>
/// <param name="configure">The application's callback; null for none.</param>
internal sealed class OptionsSource(
    string connectionString, string call, string? key,
    Func<IServiceProvider, CoordinationClientOptions, CoordinationClientOptions>? configure)
{
    private readonly string? _name = NamedConnectionString.NameIn(connectionString);
    private readonly ServersInCode _inCode = new(call, "Pass Name=Coordination for that connection string", key);

    internal CoordinationClientOptions Apply(IServiceProvider services, CoordinationClientOptions defaults) => _name is null
        ? _inCode.Check(services.GetService<IConfiguration>(), Configure(services, defaults))
        : SectionsIn(services).Apply(defaults, options => Configure(services, options));

    /// <inheritdoc cref="ServersInCode.CheckAtStart"/>
    internal void CheckAtStart(IServiceCollection services, Action<IServiceProvider> create)
    {
        if (_name is null)
            _inCode.CheckAtStart(services, create);
        else
            StartChecks.Add(services, provider => SectionsIn(provider).Validate());
    }

    private ClientSections SectionsIn(IServiceProvider services) =>
        ClientSections.Of(services.GetRequiredService<IConfiguration>(), _name);

    private CoordinationClientOptions Configure(IServiceProvider services, CoordinationClientOptions options) =>
        configure?.Invoke(services, options) ?? options;
}
