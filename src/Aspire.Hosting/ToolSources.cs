using System.Xml.Linq;
using NuGet.Configuration;

namespace Aspire.Hosting;

/// <summary>The NuGet sources for the tool. Its package is not published, so one at nuget.org would be a stranger's.</summary>
internal static class ToolSources
{
    public const string Package = "Coordination.Tool";

    /// <summary>Disables nuget.org in a folder of ours. Unlike <c>--source</c>, that keeps the feeds' credentials.</summary>
    public static void DisablePublic(string folder)
    {
        var sources = new PackageSourceProvider(Settings.LoadDefaultSettings(Path.GetDirectoryName(folder)!)).LoadPackageSources();
        var entries = sources.Where(IsPublic)
            .Select(static source => new XElement("add", new XAttribute("key", source.Name), new XAttribute("value", "true")));
        new XElement("configuration", new XElement("disabledPackageSources", entries)).Save(Path.Combine(folder, "nuget.config"));
    }

    /// <summary>The options that keep <c>dotnet tool exec</c> away from nuget.org if it runs in a folder.</summary>
    /// <exception cref="DistributedApplicationException">No other source may have the package.</exception>
    public static IEnumerable<string> OptionsIn(string folder)
    {
        var settings = Settings.LoadDefaultSettings(folder);
        var mapping = PackageSourceMapping.GetPackageSourceMapping(settings);
        var mapped = mapping.IsEnabled ? mapping.GetConfiguredPackageSources(Package) : null;
        var sources = SettingsUtility.GetEnabledSources(settings)
            .Where(source => mapped is null || mapped.Contains(source.Name, StringComparer.OrdinalIgnoreCase)).ToLookup(IsPublic);
        if (!sources[false].Any())
        {
            throw new DistributedApplicationException(
                $"{Package} is not published at nuget.org, and {folder} has no other NuGet source for it. "
                + "Add your folder or feed to the AppHost's nuget.config, or pass an executable to AddCoordination.");
        }
        return sources[true].Any() ? sources[false].SelectMany(static source => new[] { "--source", source.Source }) : [];
    }

    private static bool IsPublic(PackageSource source) =>
        source.TrySourceAsUri is { } uri && $".{uri.Host.TrimEnd('.')}".EndsWith(".nuget.org", StringComparison.OrdinalIgnoreCase);
}
