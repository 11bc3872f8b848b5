using Coordination.Engine.Checkpoint;
using Coordination.Engine.Log;
using Coordination.Testing.States;

namespace Coordination.Engine.Tests.Checks;

/// <summary>Checks that replaying a log, from any checkpoint, leads to the same state.</summary>
internal static class FoldCheck
{
    private const int MaxCuts = 12;

    /// <summary>Checks a log against the state of its writer.</summary>
    public static void Check(CheckpointRows start, IReadOnlyList<byte[]> log, CoordinationState written)
    {
        string expected = StateText.Of(written, log);
        var replayed = start.Load();
        ApplyAll(replayed, log);
        Assert.Equal(expected, StateText.Of(replayed, log));
        ApplyAll(replayed, log);
        Assert.Equal(expected, StateText.Of(replayed, log));
        int step = Math.Max(1, log.Count / MaxCuts);
        for (int cut = 0; cut <= log.Count; cut += step)
            CheckCut(start, log, cut, expected);
    }

    /// <summary>Checks that a checkpoint up to a row, and the rest of the log, lead to the expected state.</summary>
    public static void CheckCut(CheckpointRows start, IReadOnlyList<byte[]> log, int cut, string expected)
    {
        var rows = start.Copy();
        // Applies two deltas, and each of them twice.
        foreach (var (from, to) in new[] { (0, cut / 2), (cut / 2, cut) })
        {
            var delta = Fold(start, rows.State, log, from, to);
            rows.CarryOut(delta);
            string once = StateText.Of(rows.Load(), log);
            rows.CarryOut(delta);
            Assert.Equal(once, StateText.Of(rows.Load(), log));
        }
        var loaded = rows.Load();
        TreeInvariants.Check(loaded);
        ApplyAll(loaded, log);
        TreeInvariants.Check(loaded);
        Assert.Equal(expected, StateText.Of(loaded, log));
    }

    public static void ApplyAll(CoordinationState state, IReadOnlyList<byte[]> log)
    {
        var results = new List<ChangeResult>();
        foreach (byte[] body in log)
        {
            var reader = new BatchReader(body);
            while (reader.TryRead(out var entry))
                state.Apply(entry, results);
        }
    }

    private static CheckpointDelta Fold(
        CheckpointRows start, CheckpointState state, IReadOnlyList<byte[]> log, int from, int to)
    {
        var builder = new CheckpointBuilder(state);
        for (int i = from; i < to; i++)
            builder.Fold(state.Position + i - from + 1, (UInt128)(i + 1), log[i]);
        // As in a silo, the replica that provides the responses has applied more of the log.
        var replica = start.Load();
        ApplyAll(replica, [.. log.Take(to + ((log.Count - to) / 2))]);
        var responses = builder.Answered.ToDictionary(id => id, id => replica.EncodeStoredResponses(id, builder.Zxid));
        return builder.ToDelta(responses, applied: null);
    }
}
