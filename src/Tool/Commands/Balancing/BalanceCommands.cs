using System.CommandLine;
using System.Globalization;
using Coordination.Inspection.Control;
using Coordination.Tool.Connecting;
using Coordination.Tool.Output;

namespace Coordination.Tool.Commands.Balancing;

/// <summary><c>rebalance</c> and <c>drain</c>: move the connections of clients between silos.</summary>
internal static class BalanceCommands
{
    private const int DefaultRate = 50;
    private const int MaxRate = 10_000;
    private const int MaxReturned = 20;

    private const string Causes = "Their clients know no other silo with room, or their sessions have a timeout below 4 s";

    public static Command CreateRebalance()
    {
        var (rate, force) = (CreateRate(), CreateForce());
        var command = new Command("rebalance", "Spread the connections of clients evenly over the silos.") { rate, force };
        CommandScope.SetAction(
            command, scope => RebalanceAsync(scope, scope.Arguments.GetValue(rate), scope.Arguments.GetValue(force)));
        return command;
    }

    public static Command CreateDrain()
    {
        var (rate, force) = (CreateRate(), CreateForce());
        var server = new Argument<string>("SERVER") { Description = "the silo, as host:port" };
        var end = new Option<bool>("--end") { Description = "end the drain, so that the silo is ready again" };
        var command = new Command("drain", "Move the clients of a silo to the others, and keep new ones away.")
        {
            server, end, rate, force,
        };
        CommandScope.SetAction(command, scope => DrainAsync(
            scope, scope.Arguments.GetValue(server)!, scope.Arguments.GetValue(end), scope.Arguments.GetValue(rate),
            scope.Arguments.GetValue(force)));
        return command;
    }

    private static Option<int> CreateRate() =>
        NumberOption.Create("--rate", "NUMBER", "the most connections to move per second", minimum: 1, DefaultRate, MaxRate);

    private static Option<bool> CreateForce() =>
        new("--force") { Description = "move clients although a server does not respond, which can cost short sessions" };

    private static async Task<int> RebalanceAsync(CommandScope scope, int rate, bool isForced)
    {
        await using var group = new SiloGroup(scope);
        await group.AddAsync(ConnectionOptions.Servers(scope.Arguments));
        await group.AddOthersAsync();
        if (!group.IsComplete)
            throw Unreached(group, "no connection was moved, because a silo is missing");
        foreach (var silo in group.Silos)
            await ExpectAdministratorAsync(silo, BalanceCommand.Reject, scope.CancellationToken);
        if (group.Silos.All(static silo => silo.Load.IsDraining))
            throw new ToolException(ExitCode.ConditionFailed, "all silos are draining; see 'coordination drain --end'");
        if (!isForced)
            ExpectAllToRespond(group);

        scope.InterruptionMessage = "interrupted; no more connections are moved";
        var mover = new ConnectionMover(group.Silos, ShareOf, rate) { MaxReturned = MaxReturned };
        await mover.RunAsync(scope.CancellationToken);
        int total = group.Silos.Sum(static silo => silo.Load.Connections);
        int excess = group.Silos.Sum(silo => Math.Max(0, silo.Load.Connections - ShareOf(silo, total)));
        Report(scope, group.Silos, mover);
        // Clients that come and go, or that cannot move, leave small differences.
        return excess <= Math.Max(1, total / 10) ? ExitCode.Success : Fail($"{excess} connections are on silos that have too many");

        int ShareOf(BalancedSilo silo, int all) => silo.Load.IsDraining
            ? 0
            : (int)Math.Ceiling((double)all / Math.Max(1, group.Silos.Count(static other => !other.Load.IsDraining)));
    }

    private static async Task<int> DrainAsync(CommandScope scope, string server, bool isEnd, int rate, bool isForced)
    {
        await using var group = new SiloGroup(scope);
        await group.AddAsync(
            [ServerArgument.Parse(server) ?? throw new ToolException(ExitCode.Usage, $"SERVER needs host:port, not '{server}'")]);
        if (group.Silos.Count > 1)
        {
            string silos = string.Join(", ", group.Silos.Select(static each => each.Address));
            throw new ToolException(ExitCode.Usage, $"SERVER must be one silo, but {server} leads to {silos}");
        }
        var silo = group.Silos.Count > 0 ? group.Silos[0] : throw group.Failures[0];
        if (isEnd)
        {
            await silo.SendAsync(BalanceCommand.EndDrain, [], scope.CancellationToken);
            Report(scope, group.Silos, mover: null);
            return ExitCode.Success;
        }
        await ExpectAdministratorAsync(silo, BalanceCommand.BeginDrain, scope.CancellationToken);
        if (ConnectionOptions.AreServersGiven(scope.Arguments)
            || ConnectionOptions.Variable(ConnectionOptions.ServersVariable) is not null)
        {
            await group.AddAsync(ConnectionOptions.Servers(scope.Arguments));
        }
        await group.AddOthersAsync();
        // A load balancer without a ready silo accepts no clients at all. A silo of an earlier version cannot be draining.
        bool hasOther = group.Silos.Skip(1).Any(static other => !other.Load.IsDraining)
            || (!group.IsComplete && group.Failures.Any(static failure => failure.ExitCode == ExitCode.ConditionFailed));
        if (!hasOther)
            throw Unreached(group, $"{silo.Address} is not drained, because no other silo can take its clients");
        if (!isForced)
            ExpectAllToRespond(group);

        scope.InterruptionMessage = $"interrupted; the silo is not ready until 'coordination drain --end {silo.Address}'";
        await silo.SendAsync(BalanceCommand.BeginDrain, [], scope.CancellationToken);
        // Other draining silos keep their clients, but have no room.
        var mover = new ConnectionMover(
            group.Silos, (other, _) => other == silo ? 0 : other.Load.IsDraining ? other.Load.Connections : int.MaxValue, rate)
        {
            HasRoomElsewhere = true,
        };
        await mover.RunAsync(scope.CancellationToken);
        Report(scope, group.Silos, mover);
        return silo.Load.Connections == 0
            ? ExitCode.Success
            : Fail($"{silo.Load.Connections} connections remain on {silo.Address}");
    }

    // Fails before the first move, and with a line in the silo's audit log.
    private static Task ExpectAdministratorAsync(BalancedSilo silo, BalanceCommand command, CancellationToken cancellationToken) =>
        silo.Load.Movable is null ? silo.SendAsync(command, [], cancellationToken) : Task.CompletedTask;

    // A connection to a machine that is off hangs. A client that tries it next can spend the rest of its session timeout there.
    private static void ExpectAllToRespond(SiloGroup group)
    {
        string? problem = group.Failures.FirstOrDefault(static failure => failure.ExitCode == ExitCode.NoConnection)?.Message
            ?? (group.Silos[0].Load.MissingServers > 0 ? "a server of the ensemble does not serve clients" : null);
        if (problem is not null)
        {
            throw new ToolException(
                ExitCode.NoConnection,
                $"{problem}. Nothing was changed, because a client that waits for that server can lose its session; see --force");
        }
    }

    private static ToolException Unreached(SiloGroup group, string result) =>
        group.IsComplete ? new(ExitCode.ConditionFailed, result)
        : group.Silos.Count == 0 ? group.Failures[0]
        : new(
            group.Failures.Count > 0 ? group.Failures[0].ExitCode : ExitCode.NoConnection,
            $"{string.Join(". ", group.Failures.Select(static failure => failure.Message).Prepend(result))}. "
            + "If silos have other addresses than they advertise, list them in --servers");

    private static int Fail(string result)
    {
        Messages.Error($"{result}. {Causes}");
        return ExitCode.Failure;
    }

    private static void Report(CommandScope scope, IEnumerable<BalancedSilo> silos, ConnectionMover? mover)
    {
        var servers = silos.Select(static silo =>
            new BalancedServerJson(silo.Address.ToString(), silo.Before, silo.Load.Connections, silo.Load.IsDraining));
        if (scope.IsJson)
        {
            JsonOutput.Write(new BalanceJson(servers, mover?.Disconnected ?? 0, mover?.Returned ?? 0));
            return;
        }
        var table = new ConsoleTable("SERVER", "STATE", "#BEFORE", "#AFTER");
        foreach (var server in servers)
        {
            table.Add(
                server.Server, server.IsDraining ? "draining" : "ready", server.Before.ToString(CultureInfo.InvariantCulture),
                server.After.ToString(CultureInfo.InvariantCulture));
        }
        table.Write();
        if (mover is null)
            return;
        Messages.Hint($"Connections closed so that their sessions continue on another silo: {mover.Disconnected}.");
        if (mover.Returned > 0)
            Messages.Hint($"Of these, {mover.Returned} found no silo with room.");
    }
}

internal sealed record BalanceJson(IEnumerable<BalancedServerJson> Servers, int Disconnected, int Returned) : JsonRecord;

internal sealed record BalancedServerJson(string Server, int Before, int After, bool IsDraining);
