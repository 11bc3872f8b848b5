using Npgsql;

namespace Coordination.Storage.Postgres;

/// <summary>Checks that the role can use the existing tables of a cluster.</summary>
/// <remarks>PostgreSQL's own errors would come late, or mislead: it skips a schema without USAGE in the search path, and row
/// security hides rows without an error. The check reads only the catalog.</remarks>
internal static class SchemaAccess
{
    private const int MaxNamed = 3;

    // nextval needs either USAGE or UPDATE.
    private const string Query =
        """
        SELECT current_user::text, has_schema_privilege(namespace.oid, 'USAGE'), relname::text, pg_get_userbyid(relowner)::text,
          CASE WHEN relkind = 'S' THEN CASE WHEN has_sequence_privilege(class.oid, 'USAGE, UPDATE') THEN '' ELSE 'USAGE' END
            ELSE array_to_string(ARRAY(
              SELECT privilege FROM unnest('{SELECT,INSERT,UPDATE,DELETE}'::text[]) AS privilege
              WHERE NOT has_table_privilege(class.oid, privilege)), ', ') END,
          CASE WHEN row_security_active(class.oid) THEN NOT EXISTS (
            SELECT FROM pg_policy
            WHERE polrelid = class.oid AND polpermissive AND polcmd = '*' AND pg_get_expr(polqual, polrelid) = 'true')
            ELSE false END
        FROM pg_class AS class JOIN pg_namespace AS namespace ON namespace.oid = relnamespace
        WHERE nspname = $1 AND relkind IN ('r', 'p', 'S') AND relname = ANY($2::name[])
        ORDER BY relname
        """;

    private static readonly string[] _tables =
    [
        .. SchemaPreparation.FirstTables,
        .. PostgresSchemaSteps.Additions.Concat(OrleansSchema.Tables).Select(static part => part.Table),
    ];

    /// <exception cref="DatabaseException">The role cannot see the schema, or all rows.</exception>
    public static async Task ExpectVisibleAsync(NpgsqlConnection connection, string schema, CancellationToken cancellationToken) =>
        ExpectVisible(await ReadAsync(connection, schema, cancellationToken), schema);

    /// <exception cref="DatabaseException">The role cannot read and write all rows.</exception>
    public static async Task ExpectWritableAsync(NpgsqlConnection connection, string schema, CancellationToken cancellationToken)
    {
        var tables = await ReadAsync(connection, schema, cancellationToken);
        ExpectVisible(tables, schema);
        if (tables.FindAll(static table => table.Missing.Length > 0) is not [var first, ..] denied)
            return;
        var alike = denied.FindAll(table => table.Missing == first.Missing && table.Owner == first.Owner);
        string remedy = first.Owner == first.User
            ? "Grant the privileges to this user again"
            : $"The owner is {first.Owner}. Make this user the owner of all tables and sequences in the schema";
        throw new DatabaseException(
            $"the user {first.User} lacks {first.Missing} on {Name(alike)} in the schema {schema}. {remedy}");
    }

    private static void ExpectVisible(List<TableAccess> tables, string schema)
    {
        if (tables is [{ SeesSchema: false, User: var user }, ..])
            throw new DatabaseException($"the user {user} cannot use the schema {schema}: it needs the privilege USAGE on it");
        if (tables.FindAll(static table => table.HidesRows) is [var first, ..] hidden)
        {
            throw new DatabaseException(
                $"row-level security hides rows of {Name(hidden)} in the schema {schema} from the user {first.User}. "
                + "Disable it for the tables in this schema");
        }
    }

    private static string Name(List<TableAccess> tables)
    {
        string names = string.Join(", ", tables.Take(MaxNamed).Select(static table => table.Name));
        return tables.Count > MaxNamed ? $"{names} and {tables.Count - MaxNamed} more" : names;
    }

    private static async Task<List<TableAccess>> ReadAsync(
        NpgsqlConnection connection, string schema, CancellationToken cancellationToken)
    {
        var tables = new List<TableAccess>();
        await using var command = new NpgsqlCommand(Query, connection);
        command.Parameters.Add(new NpgsqlParameter<string> { TypedValue = schema });
        command.Parameters.Add(new NpgsqlParameter<string[]> { TypedValue = _tables });
        await using var reader = await command.ExecuteReaderAsync(cancellationToken);
        while (await reader.ReadAsync(cancellationToken))
        {
            tables.Add(new TableAccess(
                reader.GetString(0), reader.GetBoolean(1), reader.GetString(2), reader.GetString(3), reader.GetString(4),
                reader.GetBoolean(5)));
        }
        return tables;
    }

    private sealed record TableAccess(string User, bool SeesSchema, string Name, string Owner, string Missing, bool HidesRows);
}
