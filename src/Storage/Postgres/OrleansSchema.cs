namespace Coordination.Storage.Postgres;

/// <summary>The tables of Orleans in the cluster's schema: membership, reminders, grain state.</summary>
/// <remarks>Orleans' ADO.NET providers read their statements from the table <c>OrleansQuery</c>. The keys, parameters and result
/// columns are fixed; the tables behind them are not. Silos of two versions share the statements during an upgrade, so a new
/// version must remain compatible with the previous one, and a silo of the previous version does not replace newer
/// statements.</remarks>
internal static class OrleansSchema
{
    /// <summary>The version of the statements. Any change to a statement must increment it.</summary>
    public const int Version = 4;

    public const string StatementTable = "orleansquery";

    public const string ReadStatements = $"SELECT querykey, querytext, version FROM {StatementTable}";

    // Each is a single SQL statement, so that it is atomic without a transaction.
    public static IReadOnlyList<(string Key, string Text)> Statements { get; } =
    [
        .. OrleansMembershipStatements.All,
        .. OrleansReminderStatements.All,
        .. OrleansStateStatements.All,
    ];

    /// <summary>Adds missing statements, and replaces those of earlier versions.</summary>
    // Statements of the same version can differ: silos without versioned statements have written them.
    public static string WriteStatements { get; } =
        $"""
        INSERT INTO {StatementTable} (querykey, querytext, version) VALUES
          {string.Join(",\n  ", Statements.Select(statement => $"('{statement.Key}', {Literal(statement.Text)}, {Version})"))}
        ON CONFLICT (querykey) DO UPDATE SET querytext = excluded.querytext, version = excluded.version
          WHERE {StatementTable}.version <= excluded.version
            AND ({StatementTable}.querytext, {StatementTable}.version) <> (excluded.querytext, excluded.version)
        """;

    /// <summary>The column with the version of each statement. Earlier versions do not create it.</summary>
    public static SchemaPart VersionOfStatement { get; } = new(
        StatementTable, "version", $"ALTER TABLE {StatementTable} ADD COLUMN version integer NOT NULL DEFAULT 0");

    public static IReadOnlyList<SchemaPart> Tables { get; } =
    [
        new(StatementTable, null,
            $"""
            CREATE TABLE {StatementTable} (
              querykey text PRIMARY KEY,
              querytext text NOT NULL
            )
            """),
        VersionOfStatement,
        .. OrleansMembershipStatements.Tables,
        .. OrleansReminderStatements.Tables,
        .. OrleansStateStatements.Tables,
    ];

    /// <summary>Whether <see cref="WriteStatements"/> would change nothing.</summary>
    /// <param name="there">The result of <see cref="ReadStatements"/> by key.</param>
    public static bool AreCurrent(IReadOnlyDictionary<string, (string Text, int Version)> there) => Statements.All(
        statement => there.TryGetValue(statement.Key, out var one)
            && (one.Version > Version || one == (statement.Text, Version)));

    private static string Literal(string text) => $"'{text.Replace("'", "''", StringComparison.Ordinal)}'";
}
