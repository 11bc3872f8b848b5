using Npgsql;

namespace Coordination.Storage.Postgres;

/// <summary>The tables and sequences of a schema, with their columns and indexes. It is read from the catalog, which locks none of
/// them.</summary>
internal sealed class SchemaContent
{
    private const string Text =
        """
        WITH tables AS (
          SELECT class.oid, class.relname::text AS name
          FROM pg_class AS class JOIN pg_namespace AS namespace ON namespace.oid = class.relnamespace
          WHERE namespace.nspname = $1 AND class.relkind IN ('r', 'p', 'S')
        )
        SELECT name, NULL FROM tables
        UNION ALL
        SELECT name, attname::text FROM tables JOIN pg_attribute ON attrelid = oid WHERE attnum > 0 AND NOT attisdropped
        UNION ALL
        SELECT name, class.relname::text
        FROM tables JOIN pg_index ON indrelid = tables.oid JOIN pg_class AS class ON class.oid = indexrelid
        """;

    private readonly HashSet<(string Table, string? Name)> _parts = [];

    private SchemaContent()
    {
    }

    /// <summary>Reads the content; empty if there is no such schema.</summary>
    public static async Task<SchemaContent> ReadAsync(
        NpgsqlConnection connection, string schema, CancellationToken cancellationToken)
    {
        var content = new SchemaContent();
        await using var command = new NpgsqlCommand(Text, connection);
        command.Parameters.Add(new NpgsqlParameter<string> { TypedValue = schema });
        await using var reader = await command.ExecuteReaderAsync(cancellationToken);
        while (await reader.ReadAsync(cancellationToken))
            content._parts.Add((reader.GetString(0), reader.IsDBNull(1) ? null : reader.GetString(1)));
        return content;
    }

    public bool Has(string table) => _parts.Contains((table, null));

    public bool Has(in SchemaPart part) => _parts.Contains((part.Table, part.Name));
}

/// <summary>A table or a sequence, or a column or an index of a table.</summary>
/// <param name="Table">The table.</param>
/// <param name="Name">The column or index; null for the table itself.</param>
/// <param name="Text">The statement that creates it.</param>
internal readonly record struct SchemaPart(string Table, string? Name, string Text);
