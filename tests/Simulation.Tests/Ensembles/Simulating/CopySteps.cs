using System.Text.RegularExpressions;
using Coordination.Ensemble.Copies;
using Coordination.Ensemble.Messages;
using Coordination.Ensemble.Recovering;
using Coordination.Ensemble.Rows;
using Coordination.Ensemble.Servers;

namespace Coordination.Simulation.Tests.Ensembles.Simulating;

/// <summary>What operators do with the folders of an ensemble.</summary>
internal static class CopySteps
{
    private const int NewFolder = 100;
    private const int SkippedEpochs = 1000;

    /// <summary>The <c>--ensemble</c> of the servers 1, 2 and so on.</summary>
    public static string At(params string[] hosts) => string.Join(',', hosts.Select(static (host, i) => $"{i + 1}={host}:2888"));

    public static FolderLog ReadLog(SimulatedServer server) => FolderLog.Of(server.Disk.Load(server.Id));

    public static bool Reports(this SimulatedServer server, Objection objection) =>
        server.Member!.Screen.Strangers.Recent.Any(stranger => stranger.Objection == objection);

    /// <summary>Checks that the reports of stopped strangers expire, and that the ensemble writes.</summary>
    public static void ExpectEndOf(this RepairRun run, Objection objection)
    {
        run.Pass(45_000);
        RepairRun.Expect(
            !run.Servers.Any(server => server.Member is not null && server.Reports(objection)),
            "report: a stopped server is still reported");
        run.AwaitWrites();
    }

    /// <summary>Gives a server an empty folder, and runs the <c>ensemble replace</c> of a message.</summary>
    public static void ReplaceAsAdvised(this RepairRun run, SimulatedServer server, string advice)
    {
        var command = Regex.Match(advice, @"run 'coordination ensemble replace (\d+)'");
        RepairRun.Expect(command.Success, $"report: wrong advice: {advice}");
        server.LoseDisk();
        server.IsUnchecked = false;
        server.Start();
        run.AwaitObstacle(server, "had another data folder");
        run.Pass(2_000);
        int id = int.Parse(command.Groups[1].Value);
        run.Execute(new Command(CommandKind.Replace) { ServerId = id, Folder = run.World.Checker.State!.Find(id)!.Folder });
        run.AwaitHealth();
    }

    /// <summary>Takes snapshots of all disks, for servers that are not started yet.</summary>
    public static RepairRun Copy(this RepairRun run, string options)
    {
        var copy = run.Fork();
        foreach (var server in run.Servers)
            copy.Place(server.Id, server.Disk.Copy(), options);
        return copy;
    }

    /// <summary>Stops a server, and gives it other options.</summary>
    public static SimulatedServer Move(this RepairRun run, SimulatedServer server, string options) =>
        run.Place(server.Id, server.Disk, options);

    /// <summary>Recovers a snapshot of one disk. The other participants get empty folders, and none is started yet.</summary>
    public static RepairRun Recover(this RepairRun run, SimulatedServer source, string options)
    {
        var successor = run.Fork();
        var disk = source.Disk.Copy();
        var row = RowEntry.BeginEpoch(disk.Tail, (int)disk.State.Term + SkippedEpochs, DateTimeOffset.UnixEpoch).Row;
        successor.World.Checker.Ledger.Written(disk.Tail, [row]);
        disk.LeaveEnsemble(row);
        long folder = source.Id.Folder + NewFolder;
        foreach (var server in ServerList.Parse(options).Where(static server => server.Role == Storage.SiloRole.Participant))
            successor.Place(new(server.Id, folder), new SimulatedDisk(), options);
        var founder = successor.Place(source.Id with { Folder = folder }, disk, options);
        founder.Repair = founder.Repair with { Predecessors = ReadLog(source).State!.Lineage };
        return successor;
    }

    public static void Serve(this RepairRun run)
    {
        run.StartAll();
        run.AwaitHealth();
    }

    public static void Add(this RepairRun run, string line) =>
        run.Execute(new Command(CommandKind.Add) { Server = ServerList.Parse(line)[0] });

    /// <summary>Waits until the obstacle of a server has a text, and returns it.</summary>
    public static string AwaitObstacle(this RepairRun run, SimulatedServer server, string text)
    {
        run.Until(() => server.Member!.Obstacle?.Contains(text) == true, $"server {server.Id.Server} does not say '{text}'");
        return server.Member!.Obstacle!;
    }

    /// <summary>Does what a message advises for a server that has moved.</summary>
    public static void Follow(this RepairRun run, string advice)
    {
        if (Regex.Match(advice, "run 'coordination ensemble add (.*?)'") is { Success: true } command)
        {
            run.Add(command.Groups[1].Value);
            return;
        }
        var restart = Regex.Match(advice, @"restart (?:server (\d)|the others) with the present addresses .*? ((\d)=\w+:\d+)");
        string present = At([.. run.Servers.Select(static server => server.Address.Host)]);
        RepairRun.Expect(restart.Success && present.Contains(restart.Groups[2].Value), $"report: wrong advice: {advice}");
        var named = run.Servers.Where(server => restart.Groups[1].Success
            ? $"{server.Id.Server}" == restart.Groups[1].Value
            : $"{server.Id.Server}" != restart.Groups[3].Value && server.Member is not null);
        foreach (var server in named.ToList())
            run.Move(server, present).Start();
    }

    public static IReadOnlyList<MovedServer> FindMoved(this SimulatedServer server) => server.Member!.Screen.Report().Moved;

    public static void Transfer(this RepairRun run, int server)
    {
        run.Execute(new Command(CommandKind.Transfer) { ServerId = server });
        run.AwaitWrites();
    }

    public static void TrimAll(this RepairRun run) => run.World.Servers.ForEach(static server => server.Trim(kept: 0));

    public static void AwaitCatchUp(this RepairRun run)
    {
        long commit = run.World.Checker.Commit;
        run.Until(() => run.Servers.All(server => server.Member?.DurableCommitIndex > commit), "a server stays behind");
    }
}
