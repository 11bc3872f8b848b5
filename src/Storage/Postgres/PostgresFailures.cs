using System.Security.Authentication;
using System.Security.Cryptography;
using Npgsql;

namespace Coordination.Storage.Postgres;

/// <summary>Classifies the errors of PostgreSQL and Npgsql.</summary>
internal static class PostgresFailures
{
    private const string IdleInTransactionSessionTimeout = "25P03";

    /// <summary>Returns the message in one line, without the details for developers that Npgsql adds.</summary>
    public static string TextOf(Exception failure) => failure switch
    {
        PostgresException error => $"{error.MessageText} ({error.SqlState}){CauseOf(error)}",
        // Npgsql's message says only that the TLS handshake has failed.
        NpgsqlException { InnerException: AuthenticationException or CryptographicException or FileNotFoundException } =>
            $"{failure.Message}: {failure.InnerException.Message}".ReplaceLineEndings(" "),
        NpgsqlException { InnerException: TimeoutException } =>
            $"{failure.Message}: no response in time. The server is unreachable or slow, or waits for a synchronous standby",
        _ => failure.Message.ReplaceLineEndings(" "),
    };

    /// <summary>Whether the server has reported that the statement had no effect.</summary>
    /// <remarks>Only errors that leave the connection open refer to the statement. A server that shuts down, or a connection
    /// pooler, can report an error after the commit.</remarks>
    public static bool IsCertainlyNotDone(Exception failure) =>
        failure is PostgresException { InvariantSeverity: "ERROR", SqlState: var state }
        && !state.StartsWith("57P", StringComparison.Ordinal) && !state.StartsWith("08", StringComparison.Ordinal);

    /// <summary>Whether the connection is broken or was closed by the server, so that a new one may succeed.</summary>
    public static bool IsBroken(Exception failure) => failure switch
    {
        PostgresException { SqlState: var state } => state.StartsWith("57P", StringComparison.Ordinal)
            || state == IdleInTransactionSessionTimeout,
        NpgsqlException { InnerException: IOException or System.Net.Sockets.SocketException } => true,
        _ => failure is IOException or System.Net.Sockets.SocketException || IsCausedByNpgsql(failure),
    };

    /// <summary>Whether a new connection, to this server or another, may succeed: this one is broken, or its server does not
    /// respond or is not the primary.</summary>
    public static bool IsLost(Exception failure) => IsBroken(failure)
        || failure is TimeoutException or NpgsqlException { InnerException: TimeoutException } or WrongServerException
            or PostgresException { SqlState: PostgresErrorCodes.ReadOnlySqlTransaction };

    /// <summary>Whether a running server has rejected a new connection, for example because it has too many, or for its
    /// password.</summary>
    public static bool IsRejection(Exception failure) => failure is PostgresException && !IsLost(failure);

    /// <summary>Whether the database is unavailable, as opposed to damaged data or a bug.</summary>
    public static bool IsUnavailable(Exception failure) =>
        (failure is NpgsqlException or TimeoutException or IOException or System.Net.Sockets.SocketException || IsCausedByNpgsql(failure))
        && failure is not PostgresException { SqlState: PostgresErrorCodes.DataCorrupted or PostgresErrorCodes.IndexCorrupted };

    /// <summary>Creates the exception for a failed operation other than an append.</summary>
    public static Exception Of(Exception failure, string what) => failure switch
    {
        PostgresException { SqlState: PostgresErrorCodes.DataCorrupted or PostgresErrorCodes.IndexCorrupted } =>
            new LogCorruptException($"{what}: {TextOf(failure)}", failure),
        _ => new LogUnavailableException($"{what}: {TextOf(failure)}", failure),
    };

    // PostgreSQL reports several mistakes in the setup of a role with the same words.
    private static string CauseOf(PostgresException error) => error.SqlState switch
    {
        PostgresErrorCodes.InvalidPassword => ": the password is wrong or has expired, or the role does not exist",
        PostgresErrorCodes.InsufficientPrivilege when error.Routine == "CheckMyDatabase" => ": the role needs CONNECT on it",
        PostgresErrorCodes.TooManyConnections =>
            $": max_connections and each CONNECTION LIMIT must allow {PostgresConnections.Max} connections for each silo",
        PostgresErrorCodes.ReadOnlySqlTransaction =>
            ": the server is a standby, or default_transaction_read_only is on for the server, the database or the role",
        PostgresErrorCodes.LockNotAvailable => ": another session holds the lock, for example while it waits for a standby",
        _ => "",
    };

    // If a connection ends within a message, Npgsql can throw these.
    private static bool IsCausedByNpgsql(Exception failure) =>
        failure is NullReferenceException or ObjectDisposedException && failure.Source == nameof(Npgsql);
}
