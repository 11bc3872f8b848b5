using System.Diagnostics.CodeAnalysis;
using System.Net.Security;
using System.Reflection;
using System.Security.Cryptography.X509Certificates;
using Coordination.Spelling;
using Microsoft.Extensions.Configuration;

namespace Coordination.Client.Hosting;

/// <summary>Rejects the keys of a client's section that the binder would drop. Its errors quote no value.</summary>
internal static class ClientKeys
{
    internal const string DisableHealthChecks = "DisableHealthChecks";

    private static readonly Type[] s_sectionTypes =
        [typeof(SaslCredential), typeof(KerberosCredential), typeof(SslClientAuthenticationOptions), typeof(X509ChainPolicy)];

    /// <summary>Checks the section with the common options, and its subsections for named clients.</summary>
    /// <exception cref="FormatException">A key is unknown, or has the wrong form.</exception>
    internal static void Validate(IConfigurationSection common)
    {
        var known = KeysOf(typeof(CoordinationClientOptions));
        // The servers have a section of their own, ConnectionStrings.
        known.Remove(nameof(CoordinationClientOptions.ConnectionString));
        known[nameof(CoordinationClientOptions.DefaultAcl)] = typeof(Array);
        known[DisableHealthChecks] = typeof(bool);
        ExpectSection(common, known);
        foreach (var child in common.GetChildren())
        {
            if (IsOfNamedClient(child, known))
                ValidateSection(child, known);
            else
                ValidateKey(child, known);
        }
    }

    /// <exception cref="FormatException">A duration is a bare number, which the binder would read as days.</exception>
    internal static void ExpectUnit(IConfigurationSection duration)
    {
        if (duration.Value?.Contains(':', StringComparison.Ordinal) == false)
            throw new FormatException($"{duration.Path} must have hours, minutes and seconds, such as 00:00:15");
    }

    // An unknown section is a misspelt option, unless one of its own keys at least resembles an option.
    private static bool IsOfNamedClient(IConfigurationSection section, Dictionary<string, Type> known) =>
        !known.ContainsKey(section.Key)
        && section.GetChildren().Any(child => FindNearest(child, known).Distance <= child.Key.Length / 3);

    private static void ValidateSection(IConfigurationSection section, Dictionary<string, Type> known)
    {
        ExpectSection(section, known);
        foreach (var child in section.GetChildren())
            ValidateKey(child, known);
    }

    private static void ValidateKey(IConfigurationSection key, Dictionary<string, Type> known)
    {
        if (!known.TryGetValue(key.Key, out var type))
        {
            // An empty section sets nothing.
            if (key.Exists())
                throw new FormatException($"{key.Path} is an unknown key{Advise(key, known)}");
        }
        else if (s_sectionTypes.Contains(type))
        {
            ValidateSection(key, KeysOf(type));
            // In code, these two take effect with their defaults. The binder creates neither from an empty section.
            if (!key.GetChildren().Any() && (type == typeof(SslClientAuthenticationOptions) || type == typeof(KerberosCredential)))
                throw new FormatException($"{key.Path} is empty and would have no effect. Remove it, or {ListKeys(KeysOf(type))}");
        }
        else if (type == typeof(TimeSpan) && key.Value is not null)
        {
            ExpectUnit(key);
        }
        // ClientSections checks the entries of an ACL.
        else if (type != typeof(Array) && key.GetChildren().Any())
        {
            throw new FormatException($"{key.Path} is a section, but must be a single value");
        }
    }

    private static void ExpectSection(IConfigurationSection section, Dictionary<string, Type> known)
    {
        if (!string.IsNullOrEmpty(section.Value))
            throw new FormatException($"{section.Path} is a section, and takes no value. Instead, {ListKeys(known)}");
    }

    private static string ListKeys(Dictionary<string, Type> known) => $"set its keys: {string.Join(", ", known.Keys.Order())}";

    private static string Advise(IConfigurationSection key, Dictionary<string, Type> known) => key.Key.ToUpperInvariant() switch
    {
        "CONNECTIONSTRING" => ". Put the servers into the section ConnectionStrings",
        "CREDENTIALS" => ". Use Sasl, or set Credentials in code",
        _ => $"; did you mean {FindNearest(key, known).Name}?",
    };

    private static (string Name, int Distance) FindNearest(IConfigurationSection key, Dictionary<string, Type> known) => known.Keys
        .Select(name => (Name: name, Distance: EditDistance.Between(name.ToUpperInvariant(), key.Key.ToUpperInvariant())))
        .MinBy(static candidate => candidate.Distance);

    [UnconditionalSuppressMessage("Trimming", "IL2070", Justification = "ClientSections keeps the bound types.")]
    private static Dictionary<string, Type> KeysOf(Type options) => options.GetProperties().Where(IsBound)
        .ToDictionary(static property => property.Name, static property => property.PropertyType, StringComparer.OrdinalIgnoreCase);

    private static bool IsBound(PropertyInfo property) => property is { SetMethod.IsPublic: true, PropertyType: var type }
        && (type.IsValueType || type == typeof(string) || s_sectionTypes.Contains(type));
}
