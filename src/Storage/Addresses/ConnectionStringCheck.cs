using System.Data.Common;
using System.Text.RegularExpressions;
using Coordination.Storage.Postgres;
using Npgsql;

namespace Coordination.Storage.Addresses;

/// <summary>Rejects a malformed connection string without quoting it. Npgsql's messages quote it, and those of the server quote the
/// user and the database, which contain the password if a semicolon is missing.</summary>
internal static partial class ConnectionStringCheck
{
    /// <param name="text">Npgsql's settings, or a <c>postgresql://</c> address.</param>
    /// <returns>The connection string for Npgsql.</returns>
    /// <exception cref="DatabaseException">It is invalid.</exception>
    public static string ExpectValid(string text)
    {
        if (IsUrl(text))
            return TranslateUrl(text);
        return FindProblem(text) is not { } problem ? text : throw new DatabaseException(
            $"the database's connection string is invalid: {problem}. Write Host=HOST;Port=PORT;Database=NAME;Username=USER;"
            + "Password=PASSWORD, and put a value with a semicolon in quotes");
    }

    /// <summary>Like <see cref="ExpectValid(string)"/>, and warns of each setting that has no effect.</summary>
    public static string ExpectValid(string text, string cluster, Action<string> warn)
    {
        string connectionString = ExpectValid(text);
        foreach (string warning in ConnectionSettings.FindIgnored(connectionString, cluster))
            warn(warning);
        return connectionString;
    }

    public static bool IsUrl(string text) => Url().IsMatch(text);

    private static string TranslateUrl(string text)
    {
        try
        {
            var settings = LibpqParameters.Translate(DatabaseUrl.Split(text), Environment.GetEnvironmentVariable);
            return FindMisplacedPassword(settings) is { } name
                ? throw new FormatException($"the value of {name} contains a password")
                : settings.ConnectionString;
        }
        catch (FormatException failure)
        {
            throw new DatabaseException(
                $"the database's address is invalid: {failure.Message}. The form is "
                + "postgresql://USER:PASSWORD@HOST:PORT/DATABASE?NAME=VALUE&NAME=VALUE");
        }
    }

    private static string? FindProblem(string text)
    {
        NpgsqlConnectionStringBuilder settings = [];
        if (!Succeeds(() => settings.ConnectionString = text))
            return FindInvalidSetting(text) ?? "it is not a list of known settings";
        if (FindMisplacedPassword(settings) is { } name)
            return $"a semicolon is missing after the value of {name}";
        return settings.Host is { } host && HostWithLogin().IsMatch(host) ? "Host must have only names or addresses" : null;
    }

    private static string? FindMisplacedPassword(NpgsqlConnectionStringBuilder settings) => settings.Keys.FirstOrDefault(
        name => !name.EndsWith("Password", StringComparison.Ordinal) && Password().IsMatch($"{settings[name]}"));

    private static string? FindInvalidSetting(string text)
    {
        var pairs = new DbConnectionStringBuilder();
        if (!Succeeds(() => pairs.ConnectionString = text))
            return null;
        NpgsqlConnectionStringBuilder settings = [];
        if (pairs.Keys.Cast<string>().FirstOrDefault(key => !Succeeds(() => settings[key] = pairs[key])) is not { } name)
            return null;
        if (settings.ContainsKey(name))
            return $"the value of '{name}' is invalid";
        // A later name can be the rest of a password with a semicolon.
        string harmless = PasswordName().Split(text)[0];
        return harmless.Contains(name, StringComparison.OrdinalIgnoreCase) && name.All(static c => char.IsLetter(c) || c == ' ')
            ? $"the setting '{name}' is unknown"
            : null;
    }

    private static bool Succeeds(Action parse)
    {
        try
        {
            parse();
            return true;
        }
        catch (Exception e) when (e is ArgumentException or FormatException or NotSupportedException or KeyNotFoundException)
        {
            return false;
        }
    }

    [GeneratedRegex(@"^[^=;/]{2,}://|^\s*postgres(ql)?:", RegexOptions.IgnoreCase)]
    private static partial Regex Url();

    [GeneratedRegex("password|pwd|psw", RegexOptions.IgnoreCase)]
    private static partial Regex PasswordName();

    [GeneratedRegex(@"(?:password|pwd|psw)\s*=|://.*@", RegexOptions.IgnoreCase)]
    private static partial Regex Password();

    // The name of a Unix socket can begin with @.
    [GeneratedRegex(":[^,]*@")]
    private static partial Regex HostWithLogin();
}
