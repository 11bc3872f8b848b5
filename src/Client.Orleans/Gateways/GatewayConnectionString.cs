using System.Data.Common;
using System.Net;
using Coordination.Client.Connecting;

namespace Coordination.Client.Gateways;

/// <summary>A parsed <c>HOST:PORT,HOST:PORT/root;Setting=value</c>.</summary>
internal sealed record GatewayConnectionString(EndPoint[] Gateways, string Root, string Cluster, GatewayTls? Tls)
{
    private static readonly string[] s_settings = ["Cluster", "Certificate", "Key", "Password", "Trust"];

    /// <exception cref="FormatException">The text is invalid. The message does not contain the password.</exception>
    public static GatewayConnectionString Parse(string text)
    {
        if (KeyStoreFile.IsContent(text))
            throw new FormatException("the connection string has the content of a PEM file, but needs its path");
        string[] parts = text.Split(';', 2);
        string[] hosts = parts[0].Split('/')[0].Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
        if (hosts.Length == 0 || !hosts.All(HasPort))
            throw new FormatException("the connection string must begin with HOST:PORT of each gateway, such as silo1:30000");
        var target = ConnectionTarget.Parse(parts[0]);
        var settings = ParseSettings(parts.ElementAtOrDefault(1));
        string cluster = Get("Cluster") ?? "coordination";
        var tls = Get("Certificate") is { } file ? new GatewayTls(cluster, file, Get("Key"), Get("Password"), Get("Trust")) : null;
        if (tls is null && (Get("Key") ?? Get("Password") ?? Get("Trust")) is not null)
            throw new FormatException("the connection string needs a Certificate, because a gateway with TLS requires one");
        return new GatewayConnectionString(
            [.. target.Servers.Select(static server => GatewayAddress.EndPointOf(server.Host, server.Port))],
            target.Chroot is "" ? "/" : target.Chroot, cluster, tls);

        string? Get(string name) =>
            settings.TryGetValue(name, out object? value) && value is string and not "" ? (string)value : null;
    }

    private static bool HasPort(string host) =>
        !host.Contains('=') && (host.StartsWith('[') ? host.Contains("]:", StringComparison.Ordinal) : host.Split(':').Length == 2);

    private static DbConnectionStringBuilder ParseSettings(string? text)
    {
        try
        {
            var settings = new DbConnectionStringBuilder { ConnectionString = text };
            var unknown = settings.Keys.Cast<string>().Except(s_settings, StringComparer.OrdinalIgnoreCase);
            if (unknown.FirstOrDefault() is not { } name)
                return settings;
            // A later name can be the rest of a password with a semicolon.
            bool isHarmless = text!.ToLowerInvariant().Split("password")[0].Contains(name, StringComparison.Ordinal);
            string found = isHarmless ? $"'{name}'" : "an unknown setting after Password";
            throw new FormatException($"the connection string has {found}; its settings are {string.Join(", ", s_settings)}");
        }
        catch (ArgumentException failure)
        {
            throw new FormatException("the settings of the connection string must have the form ;Name=value", failure);
        }
    }
}
