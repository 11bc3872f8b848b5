using System.Net;
using System.Text.Json;
using Coordination.Client;
using Coordination.Hosting.Options;
using Coordination.Hosting.Options.Images;
using Coordination.Hosting.Switching;
using Coordination.Inspection;
using Coordination.Inspection.Servers;
using Coordination.Migration.Checking;
using Coordination.Tool.Connecting;
using Coordination.Tool.Output;

namespace Coordination.Tool.Commands.Migrating;

/// <summary>Rehearses the start of a silo in ZooKeeper's place, and compares that silo with the running server.</summary>
internal sealed class RehearsalRun(CommandScope scope, Rehearsal rehearsal)
{
    public static async Task<List<Finding>> RunAsync(CommandScope scope, ContainerConfiguration server, string? zooCfg)
    {
        var rehearsal = await Rehearsal.BeginAsync(server, zooCfg, Environment.GetEnvironmentVariables(), scope.CancellationToken);
        if (rehearsal.Options is null)
        {
            NotCompared("the folders and the running ZooKeeper, because a silo rejects the settings. Correct them first");
            return rehearsal.Findings;
        }
        // First, because its session can make the server begin the log that the folder needs.
        var held = await new RehearsalRun(scope, rehearsal).CompareAsync();
        rehearsal.Finish(held, scope.CancellationToken);
        return rehearsal.Findings;
    }

    private static void NotCompared(string text) => Messages.Hint(Printable.Line($"Could not compare {text}."));

    private async Task<ZooKeeperPorts> CompareAsync()
    {
        // The file can be a copy from another machine, and the server on this one can be any other.
        if (!ConnectionOptions.AreServersGiven(scope.Arguments) && !ZooCfgCheck.MayHaveData(rehearsal.ZooCfg.File.DataDir!))
        {
            NotCompared("with the running ZooKeeper, because its data is not here");
            return ZooKeeperPorts.All;
        }
        var queries = ConnectionOptions.Queries(scope.Arguments);
        bool isSecureOnly = rehearsal.ZooCfg.ClientPorts is [null, not null];
        if (isSecureOnly && !queries.UsesTls)
        {
            NotCompared("with the running ZooKeeper, because it accepts only TLS. Add --tls, and the certificates of a client");
            return ZooKeeperPorts.All;
        }
        var answer = await AskAsync(queries);
        var status = new ServerStatus(answer, new ServerAnswer(answer.Server, null));
        if (status.IsSilo || status.Role is not { } mode)
        {
            string reason = status.IsSilo ? $"{answer.Server} is a silo already"
                : answer.Text is not null ? $"{answer.Server} is another program"
                : answer.IsReached ? answer.Problem
                : $"{answer.Problem}. If it runs elsewhere, name it with --servers";
            NotCompared($"with the running ZooKeeper, because {reason}");
            // A server that rejects the certificate of the check looks like one that does not run.
            bool mayRun = answer.Text is null && (answer.IsReached || queries.UsesTls);
            return status.IsSilo || mayRun ? ZooKeeperPorts.All : ZooKeeperPorts.None;
        }
        var comparison = new BehaviourComparison(await ObservedServer.ObserveAsync(scope, answer.Server, mode), rehearsal);
        Messages.Hint($"Compared with ZooKeeper at {answer.Server}.");
        comparison.Unknown.ForEach(NotCompared);
        rehearsal.Findings.AddRange(comparison.Findings);
        rehearsal.Findings.AddRange(VersionDefaults.Find(
            status.Version, rehearsal.ZooCfg.File, name => rehearsal.Options!.Values[OptionNames.Find(name)!] is not null));
        rehearsal.IsZooKeeperServing = true;
        if (rehearsal.FindBusyAdminPort() is { } adminPort)
            await CheckAdminPortAsync(queries, adminPort, mode);
        // An observer with syncEnabled=false logs nothing, and no observer's folder is imported.
        if (mode != "observer")
            rehearsal.ServedZxid = status.Zxid ?? 0;
        return mode == "leader" ? ZooKeeperPorts.All : ZooKeeperPorts.AllButQuorum;
    }

    // ZooKeeper's server of an ensemble only warns if its admin port is taken, and a flag can switch the AdminServer off.
    private async Task CheckAdminPortAsync(ServerQueries queries, IPEndPoint port, string mode)
    {
        bool isWildcard = port.Address.Equals(IPAddress.Any) || port.Address.Equals(IPAddress.IPv6Any);
        var address = new ServerAddress($"{(isWildcard ? IPAddress.Loopback : port.Address)}", port.Port);
        var answer = await queries.AskAdminAsync(address, port.Port, "configuration", scope.CancellationToken);
        if (answer.Text is { } text)
        {
            rehearsal.IsAdminPortForeign = !IsOwnConfiguration(text, mode);
        }
        else if (answer.HttpError == HttpStatusCode.NotFound && rehearsal.ZooCfg.File["admin.commandURL"] is null)
        {
            rehearsal.IsAdminPortForeign = true;
        }
        else
        {
            NotCompared(
                $"the admin port, because {answer.Problem.TrimEnd('.')}. A silo does not start if another program than this "
                + $"ZooKeeper has the port {port.Port}");
        }
    }

    // Other servers of this machine have another client port, or at least another id. Without a plain port, the value is -1.
    private bool IsOwnConfiguration(string text, string mode)
    {
        try
        {
            using var json = JsonDocument.Parse(text);
            int port = rehearsal.ZooCfg.ClientPorts is [null, not null] ? -1 : rehearsal.PortOfZooKeeper(KnownOptions.ClientPort);
            return Has("client_port", port)
                && (mode == "standalone" || rehearsal.Self is not { } self || Has("server_id", self.Id));

            bool Has(string name, int number) => json.RootElement is { ValueKind: JsonValueKind.Object } root
                && root.TryGetProperty(name, out var value) && $"{value}" == $"{number}";
        }
        catch (JsonException)
        {
            return false;
        }
    }

    // A container for the check has its own loopback address, but reaches the server by the name in its line.
    private async Task<ServerAnswer> AskAsync(ServerQueries queries)
    {
        var token = scope.CancellationToken;
        if (ConnectionOptions.AreServersGiven(scope.Arguments))
            return await queries.AskAsync(ConnectionOptions.Servers(scope.Arguments)[0], "srvr", token);
        bool isSecure = queries.UsesTls && rehearsal.PortOfZooKeeper(KnownOptions.SecureClientPort) != 0;
        int port = rehearsal.PortOfZooKeeper(isSecure ? KnownOptions.SecureClientPort : KnownOptions.ClientPort);
        string? listening = rehearsal.ZooCfg[isSecure ? KnownOptions.SecureClientAddress : KnownOptions.ClientAddress];
        bool isSpecific = IPAddress.TryParse(listening, out var address)
            && !address.Equals(IPAddress.Any) && !address.Equals(IPAddress.IPv6Any);
        string host = $"{(isSpecific ? address : IPAddress.Loopback)}";
        var local = await queries.AskAsync(new ServerAddress(host, port), "srvr", token);
        return local.IsReached || isSpecific || rehearsal.Self is not { IsWildcard: false, IsLoopback: false } self
            ? local
            : await queries.AskAsync(new ServerAddress(self.Host, port), "srvr", token);
    }
}
