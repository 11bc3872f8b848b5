using System.Diagnostics;
using Coordination.Inspection.Control;
using Coordination.Tool.Output;

namespace Coordination.Tool.Commands.Balancing;

/// <summary>Disconnects the sessions of silos that have too many, once per second, and observes where they arrive.</summary>
/// <remarks>A client chooses its next silo itself. All silos without room reject it for a moment, so that it reaches one with room
/// if it knows one.</remarks>
/// <param name="silos">The silos of one cluster.</param>
/// <param name="limits">Returns the most connections of a silo, from those of all silos.</param>
/// <param name="rate">The most sessions per second.</param>
internal sealed class ConnectionMover(IReadOnlyList<BalancedSilo> silos, Func<BalancedSilo, int, int> limits, int rate)
{
    private static readonly TimeSpan s_step = TimeSpan.FromSeconds(1);
    // The rejections end after at most five seconds, and clients pause for up to two before their next attempt.
    private static readonly TimeSpan s_maxAbsence = TimeSpan.FromSeconds(8);

    // No session is disconnected twice.
    private readonly HashSet<long> _disconnected = [];
    private readonly Dictionary<long, (long Since, BalancedSilo[] Rejecting)> _absent = [];
    private int _returnedInARow;

    /// <summary>The run ends if so many clients in a row connect to a silo without room again.</summary>
    public int MaxReturned { get; init; } = int.MaxValue;

    /// <summary>Whether silos with room may be missing from the list.</summary>
    public bool HasRoomElsewhere { get; init; }

    public int Disconnected => _disconnected.Count;

    /// <summary>How many of the disconnected clients have connected to a silo without room again.</summary>
    public int Returned { get; private set; }

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        using var progress = new Progress("connections moved");
        // New sessions could otherwise continue the run forever.
        int budget = 2 * silos.Sum(static silo => silo.Load.Connections);
        while (true)
        {
            await Task.WhenAll(silos.Select(silo => silo.SendAsync(BalanceCommand.Read, [], cancellationToken)));
            FindArrivals();
            int total = silos.Sum(static silo => silo.Load.Connections) + _absent.Count;
            int room = HasRoomElsewhere ? int.MaxValue : silos.Max(silo => RoomOf(silo, total));
            var chosen = _returnedInARow >= MaxReturned ? [] : Choose(total, Math.Min(room, Math.Min(rate, budget - Disconnected)));
            if (chosen.Count == 0 && _absent.Count == 0)
                return;
            if (chosen.Count > 0)
                await MoveAsync(chosen, total, cancellationToken);
            progress.Add(chosen.Count);
            await Task.Delay(s_step, cancellationToken);
        }
    }

    // All clients of a step may choose the same silo, as those do that do not shuffle their list. So a silo has room only if it can
    // take all of them, and all that are still absent.
    private int RoomOf(BalancedSilo silo, int total) => limits(silo, total) - silo.Load.Connections - _absent.Count;

    private void FindArrivals()
    {
        int returned = 0;
        bool hasMoved = false;
        foreach (var silo in silos)
        {
            foreach (long session in silo.Load.Movable ?? [])
            {
                if (!_absent.Remove(session, out var move))
                    continue;
                if (move.Rejecting.Contains(silo))
                    returned++;
                else
                    hasMoved = true;
            }
        }
        Returned += returned;
        _returnedInARow = hasMoved ? 0 : _returnedInARow + returned;
        // Their clients have ended, or use a silo whose sessions the caller may not see.
        foreach (var (session, move) in _absent)
        {
            if (Stopwatch.GetElapsedTime(move.Since) > s_maxAbsence)
                _absent.Remove(session);
        }
    }

    // Each silo's first session comes before any silo's second one.
    private List<(BalancedSilo Silo, long Session)> Choose(int total, int count) =>
    [
        .. silos
            .SelectMany(silo => (silo.Load.Movable ?? []).Where(session => !_disconnected.Contains(session)).Shuffle()
                .Take(silo.Load.Connections - limits(silo, total)).Select((session, index) => (silo, session, index)))
            .OrderBy(static one => one.index).Take(count).Select(static one => (one.silo, one.session)),
    ];

    private async Task MoveAsync(List<(BalancedSilo Silo, long Session)> chosen, int total, CancellationToken cancellationToken)
    {
        long[] sessions = [.. chosen.Select(static one => one.Session)];
        BalancedSilo[] full =
            [.. silos.Where(silo => silo.Load.Movable is not null && RoomOf(silo, total) < sessions.Length)];
        await Task.WhenAll(full.Select(silo => silo.SendAsync(BalanceCommand.Reject, sessions, cancellationToken)));
        await Task.WhenAll(chosen.GroupBy(static one => one.Silo, static one => one.Session)
            .Select(own => own.Key.SendAsync(BalanceCommand.Disconnect, [.. own], cancellationToken)));
        _disconnected.UnionWith(sessions);
        foreach (long session in sessions)
            _absent[session] = (Stopwatch.GetTimestamp(), full);
    }
}
