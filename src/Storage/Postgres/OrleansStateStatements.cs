namespace Coordination.Storage.Postgres;

/// <summary>The tables and statements for Microsoft.Orleans.Persistence.AdoNet: grain state, which can be changed only with its
/// current version.</summary>
internal static class OrleansStateStatements
{
    // The key of a grain is two numbers, a text, or both. The empty text means that there is none.
    public static IReadOnlyList<SchemaPart> Tables { get; } =
    [
        new("orleans_state", null,
            """
            CREATE TABLE orleans_state (
              service text NOT NULL,
              grain_type text NOT NULL,
              key_first bigint NOT NULL,
              key_second bigint NOT NULL,
              key_text text NOT NULL,
              version integer NOT NULL,
              payload bytea,
              PRIMARY KEY (service, grain_type, key_first, key_second, key_text)
            )
            """),
        // A version is an ETag, so it must not return after its row was deleted. The numbers descend, because silos of earlier
        // versions add 1, and Orleans takes an unchanged version for a conflict.
        new("orleans_state_version", null,
            "CREATE SEQUENCE orleans_state_version AS integer INCREMENT -1 MINVALUE 1000000000 MAXVALUE 2000000000 CYCLE"),
    ];

    private const string NextVersion = "nextval('orleans_state_version')";

    private const string IsGrain =
        """
        service = @ServiceId AND grain_type = @GrainTypeString AND key_first = @GrainIdN0 AND key_second = @GrainIdN1
          AND key_text = coalesce(@GrainIdExtensionString::text, '')
        """;

    public static (string Key, string Text)[] All { get; } =
    [
        ("ReadFromStorageKey",
            $"""
            SELECT payload AS "PayloadBinary", version AS "Version" FROM orleans_state WHERE {IsGrain}
            """),
        // Returns the version of the caller if it is not the current one.
        ("WriteToStorageKey",
            $"""
            WITH changed AS (
              UPDATE orleans_state SET payload = @PayloadBinary, version = {NextVersion}
              WHERE {IsGrain} AND version = @GrainStateVersion::integer
              RETURNING version
            ), made AS (
              INSERT INTO orleans_state
              SELECT @ServiceId, @GrainTypeString, @GrainIdN0, @GrainIdN1, coalesce(@GrainIdExtensionString::text, ''),
                {NextVersion}, @PayloadBinary
              WHERE @GrainStateVersion::integer IS NULL
              ON CONFLICT DO NOTHING
              RETURNING version
            )
            SELECT coalesce(
              (SELECT version FROM changed), (SELECT version FROM made), @GrainStateVersion::integer
            ) AS "NewGrainStateVersion"
            """),
        ("ClearStorageKey",
            $"""
            UPDATE orleans_state SET payload = NULL, version = {NextVersion}
            WHERE {IsGrain} AND version = @GrainStateVersion::integer
            RETURNING version AS "NewGrainStateVersion"
            """),
        ("DeleteStorageKey",
            $"""
            DELETE FROM orleans_state WHERE {IsGrain} AND version = @GrainStateVersion::integer
            RETURNING version + 1 AS "NewGrainStateVersion"
            """),
    ];
}
