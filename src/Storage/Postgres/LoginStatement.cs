using Npgsql;

namespace Coordination.Storage.Postgres;

/// <summary>Runs the statements of a login, which exists in a blocking and an asynchronous form.</summary>
/// <remarks>The connection for appends never makes an asynchronous call: after one, .NET emulates the blocking calls of a socket,
/// which would slow every append. With <c>blocks</c>, a returned task is already complete.</remarks>
internal static class LoginStatement
{
    public static async Task<object?> ReadAsync(NpgsqlConnection connection, string text, bool blocks)
    {
        using var command = new NpgsqlCommand(text, connection) { CommandTimeout = PostgresConnections.QuickSeconds };
        return blocks ? command.ExecuteScalar() : await command.ExecuteScalarAsync();
    }
}
