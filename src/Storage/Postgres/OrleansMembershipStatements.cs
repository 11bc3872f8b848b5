namespace Coordination.Storage.Postgres;

/// <summary>The tables and statements for Microsoft.Orleans.Clustering.AdoNet: the membership table, which can be changed only with
/// its current version.</summary>
internal static class OrleansMembershipStatements
{
    // orleans_membership.version counts the changes to the silos of a deployment.
    public static IReadOnlyList<SchemaPart> Tables { get; } =
    [
        new("orleans_membership", null,
            """
            CREATE TABLE orleans_membership (
              deployment text PRIMARY KEY,
              version integer NOT NULL
            )
            """),
        new("orleans_silo", null,
            """
            CREATE TABLE orleans_silo (
              deployment text NOT NULL REFERENCES orleans_membership,
              address text NOT NULL,
              port integer NOT NULL,
              generation integer NOT NULL,
              name text NOT NULL,
              host text NOT NULL,
              status integer NOT NULL,
              gateway_port integer NOT NULL,
              suspicions text,
              started timestamptz NOT NULL,
              alive timestamptz NOT NULL,
              PRIMARY KEY (deployment, address, port, generation)
            )
            """),
        new("orleans_silo", "noted_silent", "ALTER TABLE orleans_silo ADD COLUMN noted_silent timestamptz"),
        // The time of the last heartbeat by the clock of the database; alive is by the clock of the silo. Null for silos of earlier
        // versions.
        new("orleans_silo", "heard", "ALTER TABLE orleans_silo ADD COLUMN heard timestamptz"),
        // The last generation of a silo; see TakeGeneration.
        new("orleans_membership", "generation", "ALTER TABLE orleans_membership ADD COLUMN generation integer NOT NULL DEFAULT 0"),
    ];

    private const int Active = 3; // Orleans.Runtime.SiloStatus.Active

    private const string IsSilo =
        "deployment = @DeploymentId AND address = @Address AND port = @Port AND generation = @Generation";

    // Without a silo, it returns one row with the version and nulls.
    private const string Read =
        """
        SELECT m.version AS "Version", s.address AS "Address", s.port AS "Port", s.generation AS "Generation",
          s.name AS "SiloName", s.host AS "HostName", s.status AS "Status", s.gateway_port AS "ProxyPort",
          s.suspicions AS "SuspectTimes", s.started AS "StartTime", s.alive AS "IAmAliveTime"
        FROM orleans_membership m LEFT JOIN orleans_silo s ON s.deployment = m.deployment
        """;

    /// <summary>Allocates a generation for a silo, above all earlier ones. Parameters: the deployment, and the minimum
    /// generation.</summary>
    public const string TakeGeneration =
        $"""
        INSERT INTO orleans_membership (deployment, version, generation) SELECT $1, 0, $2 WHERE {DurableCommit.Condition}
        ON CONFLICT (deployment) DO UPDATE
          SET generation = greatest(orleans_membership.generation + 1, excluded.generation)
        RETURNING generation
        """;

    public static (string Key, string Text)[] All { get; } =
    [
        // While a silo starts, it checks for dead silos only when the version changes. So if an active silo has sent no heartbeat
        // for 20 s, this increments the version every 5 s. It stops after 10 min, since no silo may be left to declare the last
        // silo on a host's loopback address dead.
        ("MembershipReadAllKey",
            $"""
            WITH silent AS (
              UPDATE orleans_silo SET noted_silent = now()
              WHERE deployment = @DeploymentId AND status = {Active}
                AND coalesce(heard, alive) BETWEEN now() - interval '10 min' AND now() - interval '20 s'
                AND coalesce(noted_silent < now() - interval '5 s', true)
              RETURNING deployment
            ), noted AS (
              UPDATE orleans_membership SET version = version + 1 WHERE deployment IN (SELECT deployment FROM silent)
            )
            {Read} WHERE m.deployment = @DeploymentId
            """),
        ("MembershipReadRowKey",
            $"""
            {Read} AND s.address = @Address AND s.port = @Port AND s.generation = @Generation
            WHERE m.deployment = @DeploymentId
            """),
        ("GatewaysQueryKey",
            """
            SELECT address AS "Address", gateway_port AS "ProxyPort", generation AS "Generation" FROM orleans_silo
            WHERE deployment = @DeploymentId AND status = @Status AND gateway_port > 0
            """),
        ("InsertMembershipVersionKey",
            """
            WITH made AS (
              INSERT INTO orleans_membership VALUES (@DeploymentId, 0) ON CONFLICT DO NOTHING RETURNING version
            )
            SELECT EXISTS (SELECT FROM made)
            """),
        // The update of the version locks its row, so concurrent changes run one after the other.
        ("InsertMembershipKey",
            $"""
            WITH turn AS (
              UPDATE orleans_membership SET version = version + 1
              WHERE deployment = @DeploymentId AND version = @Version
                AND NOT EXISTS (SELECT FROM orleans_silo WHERE {IsSilo})
              RETURNING deployment
            ), entered AS (
              INSERT INTO orleans_silo (
                deployment, address, port, generation, name, host, status, gateway_port, started, alive, heard)
              SELECT deployment, @Address, @Port, @Generation, @SiloName, @HostName, @Status, @ProxyPort, @StartTime,
                @IAmAliveTime, now()
              FROM turn
              RETURNING port
            )
            SELECT EXISTS (SELECT FROM entered)
            """),
        // Other silos update this row too, with the heartbeat time that they have read. Only a new time counts as a heartbeat.
        ("UpdateMembershipKey",
            $"""
            WITH turn AS (
              UPDATE orleans_membership SET version = version + 1
              WHERE deployment = @DeploymentId AND version = @Version
                AND EXISTS (SELECT FROM orleans_silo WHERE {IsSilo})
              RETURNING version
            ), changed AS (
              UPDATE orleans_silo SET status = @Status, suspicions = @SuspectTimes::text, alive = @IAmAliveTime,
                heard = CASE WHEN alive = @IAmAliveTime THEN heard ELSE now() END
              WHERE {IsSilo} AND EXISTS (SELECT FROM turn)
              RETURNING port
            )
            SELECT EXISTS (SELECT FROM changed)
            """),
        ("UpdateIAmAlivetimeKey", $"UPDATE orleans_silo SET alive = @IAmAliveTime, heard = now() WHERE {IsSilo}"),
        // Regardless of the status, since the last silo on a host's loopback address stays active.
        ("CleanupDefunctSiloEntriesKey",
            "DELETE FROM orleans_silo WHERE deployment = @DeploymentId AND alive < @IAmAliveTime"),
        ("DeleteMembershipTableEntriesKey",
            """
            WITH silos AS (DELETE FROM orleans_silo WHERE deployment = @DeploymentId)
            DELETE FROM orleans_membership WHERE deployment = @DeploymentId
            """),
    ];
}
