using System.CommandLine;
using Coordination.Engine.Checkpoint;
using Coordination.Server.Backups;
using Coordination.Server.Cluster;
using Coordination.Storage.Addresses;
using Coordination.Storage.Postgres;
using Coordination.Tool.Output;

namespace Coordination.Tool.Commands.Backups;

/// <summary><c>database recover</c>: for the losses from which silos cannot recover by themselves.</summary>
internal sealed class DatabaseCommand
{
    private readonly Option<string> _database =
        new("--database") { Description = "the restored PostgreSQL database", HelpName = "CONNECTION", Required = true };
    private readonly Option<string> _cluster = StoreOptions.CreateCluster("--cluster", "the name of the cluster in the database");
    private readonly Option<double> _lease = DurationOption.Create(
        "--silo-lease", "the lease of the silos: so long it watches for heartbeats", minimum: 1, defaultValue: 10, maximum: 600);
    private readonly Option<double?> _wait = SessionWait.CreateOption();

    public static Command Create()
    {
        var database = new DatabaseCommand();
        var recover = new Command("recover", "End all sessions and raise the zxids after a restore. No silo may run.")
        {
            database._database, database._cluster, database._lease, database._wait,
        };
        BackupCommands.SetAction(recover, database.RecoverAsync);
        return new Command("database", "Prepare a restored PostgreSQL database for its silos.") { recover };
    }

    private async Task<int> RecoverAsync(CommandScope scope)
    {
        var (arguments, token) = (scope.Arguments, scope.CancellationToken);
        var wait = new SessionWait(arguments.GetValue(_wait));
        string given = arguments.GetValue(_database)!;
        string cluster = arguments.GetValue(_cluster)!;
        string connection = ConnectionStringCheck.ExpectValid(given, cluster, Messages.Warning);
        // Opening it would create an empty cluster.
        if (!await PostgresDatabase.ExistsAsync(connection, SchemaName.Of(cluster), token))
            throw new ToolException(ExitCode.Failure, $"the database has no cluster {cluster}: check --database and --cluster");
        scope.InterruptionMessage = "interrupted; repeat the command before you start a silo";
        // A silo checks at its start whether the database is durable.
        await using var database =
            await PostgresDatabase.OpenAsync(connection, cluster, Genesis.State, Genesis.Znodes(), isAssumedDurable: true, token);
        var lease = new SiloLease(TimeSpan.FromSeconds(arguments.GetValue(_lease)));
        var recovery = new DatabaseRecovery(database, database.Silos, lease, TimeProvider.System);
        var recovered = await recovery.RunAsync(wait.RunAsync, token)
            ?? throw new ToolException(
                ExitCode.ConditionFailed, $"a silo is running on {database.Description}. Stop all silos, and repeat the command");
        var (last, first) = (ZnodeText.Hex(recovered.LastZxid), ZnodeText.Hex(recovered.FirstZxid));
        if (scope.IsJson)
        {
            JsonOutput.Write(new DatabaseRecoveryJson(last, first, recovered.Sessions));
            return ExitCode.Success;
        }
        using var output = StandardOutput.OpenText();
        output.WriteLine($"ended all sessions ({recovered.Sessions}) after zxid {last}; new writes begin at {first}");
        return ExitCode.Success;
    }
}
