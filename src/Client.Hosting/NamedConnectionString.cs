using Microsoft.Extensions.Configuration;

namespace Coordination.Client.Hosting;

/// <summary>Connection strings of the form <c>Name=Coordination</c>, which refer to the configuration, as with Entity Framework
/// Core.</summary>
internal static class NamedConnectionString
{
    private const string Prefix = "Name=";

    public static string Of(string name) => Prefix + name;

    /// <summary>Returns the name to which a text refers, which is also that of its options; null if it has the servers.</summary>
    public static string? NameIn(string connectionString) => connectionString.StartsWith(Prefix, StringComparison.OrdinalIgnoreCase)
        ? ConfigurationPath.GetSectionKey(connectionString[Prefix.Length..].Trim())
        : null;

    /// <returns>Null if the configuration does not contain the connection string.</returns>
    public static string? Find(string name, IConfiguration? configuration) =>
        configuration?.GetConnectionString(name) ?? configuration?[name];

    /// <summary>Returns the connection string from the configuration, or the text itself if it does not refer to one.</summary>
    /// <exception cref="InvalidOperationException">The configuration does not contain the connection string.</exception>
    public static string Resolve(string connectionString, IConfiguration? configuration)
    {
        if (!connectionString.StartsWith(Prefix, StringComparison.OrdinalIgnoreCase))
            return connectionString;
        string name = connectionString[Prefix.Length..].Trim();
        return Find(name, configuration)
            ?? throw new InvalidOperationException($"the configuration does not contain the connection string {name}");
    }
}
