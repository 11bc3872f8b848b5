using System.Diagnostics;
using Coordination.Ensemble.Health;
using Coordination.Ensemble.Messages;
using Coordination.Ensemble.Servers;

namespace Coordination.Ensemble.Store;

/// <summary>Finds out which servers serve clients and confirm rows now.</summary>
/// <remarks>Neither the table of silos nor heartbeats show a disk that hangs. But opening the caller's session has appended a row,
/// so a server that has flushed everything that was committed when the check began has a working disk.</remarks>
internal sealed class ServerCheck(MemberGate gate, Func<CancellationToken, Task<CommandResult>> readLeader)
{
    // The client's connection answers no pings meanwhile.
    private static readonly TimeSpan _timeout = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan _poll = TimeSpan.FromMilliseconds(50);

    private readonly long _began = Stopwatch.GetTimestamp();

    /// <returns>The leader's last response, with <see cref="CommandResult.Checks"/>.</returns>
    public async Task<CommandResult> RunAsync(CancellationToken cancellationToken)
    {
        long position = (await gate.Call(static member => member.ReadTailAsync()).WaitAsync(cancellationToken)).Position;
        long since = gate.Call(static member => member.Now);
        while (true)
        {
            gate.Post(static member => member.Health.Ask());
            var result = await readLeader(cancellationToken);
            var checks = result.State.Servers.Where(server => result.Lags.ContainsKey(server.Id))
                .ToDictionary(static server => server.Id, server => Check(server, position, since));
            if (checks.Values.All(static check => check.Confirms || check.Health?.Disk == DiskState.Stalled)
                || Stopwatch.GetElapsedTime(_began) >= _timeout)
            {
                return result with { Checks = checks, Remarks = ReadRemarks() };
            }
            await Task.Delay(_poll, cancellationToken);
        }
    }

    private Dictionary<int, string> ReadRemarks() => gate.Read(static member => member.Screen.Report()).Problems
        .DistinctBy(static problem => problem.Server).ToDictionary();

    private CheckedServer Check(EnsembleServer server, long position, long since) =>
        gate.Read(member => member.Health.Find(server.Member, since)) is { } health
            ? new CheckedServer(health.DurableCommitIndex >= position && health.Disk != DiskState.Stalled, health)
            : new CheckedServer(Confirms: false, Health: null);
}
