using System.Diagnostics.CodeAnalysis;
using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using Coordination.Protocol;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Coordination.Client.Hosting;

/// <summary>The sections of the configuration with the options of a client. The first has the common options, and
/// later ones override it.</summary>
internal sealed class ClientSections(params IConfigurationSection[] sections)
{
    private const string HealthCheck = "Coordination.Client";
    private const DynamicallyAccessedMemberTypes Bound =
        DynamicallyAccessedMemberTypes.PublicConstructors | DynamicallyAccessedMemberTypes.PublicProperties;

    private static readonly string[] s_protectiveKeys =
    [
        nameof(CoordinationClientOptions.Sasl), nameof(CoordinationClientOptions.Kerberos),
        nameof(CoordinationClientOptions.DefaultAcl),
    ];

    /// <summary>Whether the login and the default ACL are left out, as for <see cref="ServersInCode"/>.</summary>
    private bool OmitsProtection { get; init; }

    /// <param name="configuration">The application's configuration.</param>
    /// <param name="name">The name of the connection string; null if it has none.</param>
    internal static ClientSections Of(IConfiguration configuration, string? name)
    {
        var common = configuration.GetSection("Coordination:Client");
        return name is null ? new(common) : new(common, common.GetSection(name));
    }

    /// <summary>The same sections without the login and the default ACL.</summary>
    internal ClientSections WithoutProtection() => new(sections) { OmitsProtection = true };

    /// <exception cref="FormatException">A key is unknown, or has the wrong form.</exception>
    /// <exception cref="InvalidOperationException">A value is invalid.</exception>
    internal void Validate() => Bind(new CoordinationClientOptions { ConnectionString = "/" });

    /// <summary>Returns the path of a login or of a default ACL; null if the sections have neither.</summary>
    /// <exception cref="FormatException">A key is unknown, or has the wrong form.</exception>
    internal string? FindProtection()
    {
        ClientKeys.Validate(sections[0]);
        return sections.SelectMany(section => s_protectiveKeys.Select(section.GetSection))
            .FirstOrDefault(static key => key.Exists())?.Path;
    }

    /// <summary>Applies the sections, and then the application's callback. The login follows later changes of both.</summary>
    internal CoordinationClientOptions Apply(
        CoordinationClientOptions defaults, Func<CoordinationClientOptions, CoordinationClientOptions>? configure)
    {
        var bound = Bind(defaults);
        var options = configure?.Invoke(bound) ?? bound;
        if (options.Sasl is not { } login)
            return options;
        return options with
        {
            SaslSource = login == bound.Sasl
                ? new ConfiguredLogin(login, sections)
                : new CallbackLogin(login, () => Apply(defaults, configure).Sasl),
        };
    }

    // The source generator for binding cannot set the init-only properties of an existing object.
    [DynamicDependency(Bound, typeof(CoordinationClientOptions)), DynamicDependency(Bound, typeof(SaslCredential))]
    [DynamicDependency(Bound, typeof(KerberosCredential)), DynamicDependency(Bound, typeof(SslClientAuthenticationOptions))]
    [DynamicDependency(Bound, typeof(X509ChainPolicy))]
    [UnconditionalSuppressMessage("Trimming", "IL2026", Justification = "The bound types are kept.")]
    [UnconditionalSuppressMessage("AOT", "IL3050", Justification = "Simple values and these types need no new generic types.")]
    private CoordinationClientOptions Bind(CoordinationClientOptions defaults)
    {
        ClientKeys.Validate(sections[0]);
        var options = defaults with { };
        var acl = defaults.DefaultAcl;
        foreach (var section in sections)
        {
            acl = ReadAcl(section.GetSection(nameof(options.DefaultAcl))) ?? acl;
            section.Bind(options);
        }
        return OmitsProtection
            ? options with { Sasl = null, Kerberos = null, DefaultAcl = null }
            : options with { DefaultAcl = acl };
    }

    /// <summary>Adds the health check of a client, unless the final configuration disables it, or its name is taken.</summary>
    /// <param name="services">The services.</param>
    /// <param name="key">The key of the client; null if it has none.</param>
    internal void AddHealthCheck(IServiceCollection services, string? key = null)
    {
        string name = key is null ? HealthCheck : $"{HealthCheck}_{key}";
        var own = new HealthCheckRegistration(
            name,
            provider => new SessionHealthCheck(ClientOf(provider, key), key is null ? provider : null),
            null, null);
        services.AddHealthChecks();
        services.Configure<HealthCheckServiceOptions>(options => options.Registrations.Add(own));
        services.PostConfigure<HealthCheckServiceOptions>(options =>
        {
            int namesakes = options.Registrations.Count(other => name.Equals(other.Name, StringComparison.OrdinalIgnoreCase));
            if (namesakes > 1 || DisablesHealthChecks())
                options.Registrations.Remove(own);
        });
    }

    private static ICoordinationClient ClientOf(IServiceProvider services, string? key) => key is null
        ? services.GetRequiredService<ICoordinationClient>()
        : services.GetRequiredKeyedService<ICoordinationClient>(key);

    // The binder skips the elements of a list that it cannot read, which would leave an application unprotected.
    private static Acl[]? ReadAcl(IConfigurationSection section)
    {
        if (!section.Exists())
            return null;
        var entries = section.GetChildren().ToList();
        if (entries.Count > 0 && !string.IsNullOrEmpty(section.Value))
            throw new FormatException($"{section.Path} is both a single entry and a list; set {section.Path}:0 instead");
        return entries.Count == 0 ? [ReadEntry(section)] : [.. entries.Select(ReadEntry)];
    }

    private static Acl ReadEntry(IConfigurationSection section)
    {
        string text = section.Value ?? "";
        bool isList = text.Split(',').Count(static part => AclEntryText.TryParse(part, out _)) > 1;
        if (!isList && AclEntryText.TryParse(text, out var entry) && !AclEntryText.HasPassword(entry.Identity))
            return entry;
        string shown = text.Contains("digest", StringComparison.OrdinalIgnoreCase) ? "a text with a digest" : $"'{text}'";
        throw new FormatException(
            $"{section.Path} is {shown}, but must be one ACL entry, such as sasl:billing:cdrwa or digest:USER:HASH:r");
    }

    [UnconditionalSuppressMessage("Trimming", "IL2026", Justification = "A flag needs no members that could be trimmed.")]
    private bool DisablesHealthChecks()
    {
        bool isDisabled = false;
        foreach (var section in sections)
            isDisabled = section.GetValue<bool?>(ClientKeys.DisableHealthChecks) ?? isDisabled;
        return isDisabled;
    }
}
