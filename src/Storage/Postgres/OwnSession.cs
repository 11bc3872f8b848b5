using System.Globalization;
using Npgsql;

namespace Coordination.Storage.Postgres;

/// <summary>Lets a statement prove that it has run on a writable server, and in the session of its connection.</summary>
/// <remarks>A check at the login is not enough. A pooler can run the next statement in another session, and a load balancer can
/// send it to a standby, whose log ends too early. So each login stores a mark in its session, and each statement that shows where
/// the log ends returns that mark beside its result. The mark has the process id that the login has announced, which a pooler
/// invents for each of its clients.</remarks>
internal static class OwnSession
{
    /// <summary>The session parameter with the mark.</summary>
    public const string Mark = "coordination.session";

    /// <summary>The session parameter in which <see cref="ServerAdoption"/> notes the file of the log's table.</summary>
    public const string AdoptedFile = "coordination.log_file";

    public const string SharedSessions =
        "it is a connection pooler in transaction or statement mode, such as PgBouncer, and a silo needs sessions of its own. "
        + "Use the port of PostgreSQL itself, or a pooler in session mode";

    public const string BalancedReads =
        "it is a load balancer that sends reads to a standby, such as Pgpool-II. Use the port of PostgreSQL itself, or turn the "
        + "load balancing off for this database";

    public const string IsWritable = "current_setting('transaction_read_only') = 'off'";

    private const int ProofColumns = 4;
    // A restore can replace the table while the session is open.
    private const string IsAdopted = $"(current_setting('{AdoptedFile}', true) = pg_relation_filenode('log')::text) IS TRUE";

    /// <param name="connection">An open connection.</param>
    /// <param name="onlyReads">Whether it belongs to a command that may also read a standby.</param>
    public static string MarkOf(NpgsqlConnection connection, bool onlyReads) =>
        string.Create(CultureInfo.InvariantCulture, $"{(onlyReads ? "reader" : "silo")} {connection.ProcessID}");

    /// <summary>Returns the condition of an append. A server that is not writable rejects the append by itself.</summary>
    public static string MayAppend(NpgsqlConnection connection) =>
        $"current_setting('{Mark}', true) = '{MarkOf(connection, onlyReads: false)}' AND {IsAdopted}";

    /// <summary>Adds the columns of the proof after those of a query. If the query finds nothing, there is one row whose other
    /// columns are null.</summary>
    public static string WithProof(string query) =>
        $"""
        SELECT found.*, current_setting('{Mark}', true), {IsWritable}, {IsAdopted},
          current_setting('synchronous_standby_names') <> ''
        FROM (SELECT) AS one LEFT JOIN ({query}) AS found ON true
        """;

    /// <summary>Checks the current row of a query <see cref="WithProof"/>.</summary>
    /// <exception cref="WrongServerException">The result must not be used.</exception>
    public static SessionFacts Check(NpgsqlConnection connection, NpgsqlDataReader reader)
    {
        int first = reader.FieldCount - ProofColumns;
        string mark = reader.IsDBNull(first) ? "" : reader.GetString(first);
        if (mark != MarkOf(connection, onlyReads: false))
            return mark == MarkOf(connection, onlyReads: true) ? default : throw new WrongServerException(SharedSessions);
        if (!reader.GetBoolean(first + 1))
        {
            throw new WrongServerException(
                "the database is read-only: default_transaction_read_only is on for the server, the database or the role, or a "
                + "load balancer such as Pgpool-II has sent the statement to a standby");
        }
        return new SessionFacts(NeedsAdoption: !reader.GetBoolean(first + 2), HasSynchronousStandby: reader.GetBoolean(first + 3));
    }
}

/// <summary>What a statement has found out about its session. Both are false for a command that only reads.</summary>
/// <param name="NeedsAdoption">Whether the session must pass the <see cref="ServerAdoption"/> before it appends.</param>
/// <param name="HasSynchronousStandby">Whether the rows that it has read need a <see cref="StandbyConfirmation"/>.</param>
internal readonly record struct SessionFacts(bool NeedsAdoption, bool HasSynchronousStandby);

/// <summary>A connection does not reach a session of its own on the primary. A new connection may.</summary>
internal sealed class WrongServerException(string message) : NpgsqlException(message);
