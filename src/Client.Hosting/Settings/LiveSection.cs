using Microsoft.Extensions.Configuration;

namespace Coordination.Client.Hosting;

/// <summary>The part of a live provider from which a section of the configuration gets values.</summary>
/// <param name="Provider">The provider.</param>
/// <param name="Prefix">What the provider's keys of the section begin with.</param>
internal sealed record LiveSection(CoordinationConfigurationProvider Provider, string Prefix)
{
    private const string UnusedKey = "coordination-live-section";

    [ThreadStatic]
    private static List<LiveSection>? s_found;

    private string? Missing => Provider.Snapshot.Unreadable switch
    {
        null => $"the first load of the configuration at {Provider.Path}",
        var keys when keys.Any(Hides) => $"the permission to read the configuration at {Provider.Path}",
        _ => null,
    };

    /// <summary>What any of the live providers of a section lacks; null if all have read it.</summary>
    internal static string? MissingIn(IEnumerable<LiveSection> parts) =>
        parts.Select(static part => part.Missing).OfType<string>().FirstOrDefault();

    /// <summary>Finds the live providers of a section, also in a chained configuration.</summary>
    /// <remarks>A section does not reveal its providers, but it asks each of them for a key that none has.</remarks>
    internal static List<LiveSection> Of(IConfiguration section)
    {
        List<LiveSection> found = [];
        s_found = found;
        try
        {
            _ = section[UnusedKey];
            return found;
        }
        finally
        {
            s_found = null;
        }
    }

    /// <summary>Called by a provider for each key that it is asked for.</summary>
    internal static void Answer(CoordinationConfigurationProvider provider, string key)
    {
        if (s_found is { } found && key.EndsWith(UnusedKey, StringComparison.Ordinal))
            found.Add(new LiveSection(provider, key[..^UnusedKey.Length]));
    }

    private bool Hides(string key) =>
        key is "" || Prefix.StartsWith(key + ConfigurationPath.KeyDelimiter, StringComparison.OrdinalIgnoreCase);
}
