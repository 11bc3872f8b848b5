using Npgsql;

namespace Coordination.Storage.Postgres;

/// <summary>Normalizes a password as PostgreSQL does for SCRAM (SASLprep, RFC 4013).</summary>
/// <remarks>Npgsql leaves that to <see cref="string.Normalize()"/>, which changes nothing in a program without ICU, such as the
/// silo. This class knows the affected characters that common keyboards produce, and not all of Unicode.</remarks>
internal static class ScramPassword
{
    private const int FullWidthOffset = 0xff01 - '!';

    /// <summary>Returns the connection string with the normalized password; null if that changes nothing.</summary>
    public static string? TryNormalize(string connectionString)
    {
        var settings = new NpgsqlConnectionStringBuilder(connectionString);
        string password = settings.Password ?? Environment.GetEnvironmentVariable("PGPASSWORD") ?? "";
        settings.Password = string.Concat(password.Select(Normalize));
        return settings.Password == password ? null : settings.ConnectionString;
    }

    /// <summary>Whether a login has failed for its password. PgBouncer reports that as a violation of the protocol.</summary>
    public static bool IsWrong(Exception failure) =>
        failure is PostgresException { SqlState: PostgresErrorCodes.InvalidPassword or PostgresErrorCodes.ProtocolViolation };

    private static string Normalize(char character) => character switch
    {
        >= '\uff01' and <= '\uff5e' => $"{(char)(character - FullWidthOffset)}",
        '\u00a0' or (>= '\u2000' and <= '\u200a') or '\u202f' or '\u205f' or '\u3000' => " ",
        '\uffe5' => "\u00a5",
        '\u00b5' => "\u03bc",
        '\u00b4' => " \u0301",
        '¹' => "1",
        '²' => "2",
        '³' => "3",
        'ª' => "a",
        'º' => "o",
        '¼' => "1\u20444",
        '½' => "1\u20442",
        '¾' => "3\u20444",
        '…' => "...",
        '№' => "No",
        '™' => "TM",
        _ => $"{character}",
    };
}
