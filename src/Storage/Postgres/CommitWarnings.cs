using Npgsql;

namespace Coordination.Storage.Postgres;

/// <summary>Receives the warnings of the server during a commit.</summary>
/// <remarks>If the wait of a commit for a synchronous standby is cancelled, the commit succeeds with a warning, although the
/// standby may not have it. An unknown warning can mean the same, so only those that are known to be harmless are
/// ignored.</remarks>
internal sealed class CommitWarnings : IDisposable
{
    private readonly NpgsqlConnection _connection;
    private string? _warning;

    public CommitWarnings(NpgsqlConnection connection)
    {
        _connection = connection;
        _connection.Notice += OnNotice;
    }

    /// <exception cref="NpgsqlException">There was a warning since the last call, so the commit must not be
    /// acknowledged.</exception>
    public void ThrowIfAny()
    {
        if (_warning is not { } warning)
            return;
        _warning = null;
        throw new NpgsqlException($"PostgreSQL reported a warning for the commit: {warning}");
    }

    public void Dispose() => _connection.Notice -= OnNotice;

    // These routines only warn that vacuum is overdue, and do so for millions of transactions that commit as usual. Their texts are
    // translated, and their code is that of a cancelled wait for a standby.
    private static bool IsHarmless(PostgresNotice warning) => warning.Routine is "GetNewTransactionId" or "GetNewMultiXactId";

    private void OnNotice(object sender, NpgsqlNoticeEventArgs arguments)
    {
        if (arguments.Notice.InvariantSeverity == "WARNING" && !IsHarmless(arguments.Notice))
            _warning = arguments.Notice.MessageText;
    }
}
