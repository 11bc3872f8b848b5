using Microsoft.Extensions.Configuration;

namespace Coordination.Client.Hosting;

/// <summary>A provider of a file has no keys if the file is missing or invalid, or if it is valid and empty.</summary>
internal static class SettingsFile
{
    /// <returns>Why a provider has lost its keys; null if it has some, if its file has none, or if it reads no file.</returns>
    internal static string? FailureOf(IConfigurationProvider provider)
    {
        if (provider is not FileConfigurationProvider { Source: var source } || HasKeys(provider))
            return null;
        if (source.FileProvider?.GetFileInfo(source.Path ?? "") is not { Exists: true } file)
            return "has lost its file";
        var second = source.Build(new ConfigurationBuilder());
        using var disposal = second as IDisposable;
        try
        {
            using var content = file.CreateReadStream();
            (second as FileConfigurationProvider)?.Load(content);
            return HasKeys(second) ? "has not loaded its file" : null;
        }
        catch (Exception exception)
        {
            // Each format has its own exceptions.
            return $"cannot read its file: {exception.GetBaseException().Message}";
        }
    }

    private static bool HasKeys(IConfigurationProvider provider) => provider.GetChildKeys([], null).Any();
}
