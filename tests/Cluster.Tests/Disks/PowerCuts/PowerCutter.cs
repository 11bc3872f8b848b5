using Coordination.Ensemble.Messages;
using Coordination.Storage.Folders;
using Coordination.Storage.Reading;
using Coordination.Storage.Segments;

namespace Coordination.Cluster.Tests.Disks.PowerCuts;

/// <summary>Cuts the power after each call of a <see cref="FolderScript"/>, and starts from what is left.</summary>
internal sealed class PowerCutter(bool isMember, int seed) : IDisposable
{
    // In memory, because thousands of starts would wait for a disk.
    private readonly string _path = Directory.CreateDirectory($"/dev/shm/coordination-{Guid.NewGuid():N}").FullName;
    private readonly Random _random = new(seed);

    public int Cuts { get; private set; }

    /// <summary>Describes the first cut from a call on that breaks a promise; null if none does.</summary>
    public async Task<string?> FindLossAsync(Recording recording, int first = 0)
    {
        var (disk, calls) = (recording.CreateDisk(), recording.Calls);
        var step = ScriptStep.Of(calls[0]);
        foreach (var (index, call) in calls.Index())
        {
            disk.Apply(call);
            step = call.Kind == CallKind.Note ? ScriptStep.Of(call) : step;
            foreach (double? chance in index < first ? [] : ChancesBetween(call, calls.ElementAtOrDefault(index + 1)))
            {
                disk.WriteRemains(_path, _random, chance);
                Cuts++;
                if (await Record.ExceptionAsync(() => CheckAsync(step)) is { } failure)
                    return $"COORDINATION_CLUSTER_SEED={seed}, step {step.Kind}, after call {index} ({call}): {failure}";
            }
        }
        return null;
    }

    public void Dispose() => Directory.Delete(_path, recursive: true);

    // The loss of all unflushed changes has a new result only after a flush, or a new promise. Most is at stake before a flush.
    private static IEnumerable<double?> ChancesBetween(DiskCall call, DiskCall? next)
    {
        // A later cut tears these pages of zeros as well.
        if (Recording.WritesZeros(call) && Recording.WritesZeros(next))
            yield break;
        if (call.Kind is CallKind.Flush or CallKind.Note)
            yield return 0;
        yield return null;
        if (next?.Kind == CallKind.Flush)
        {
            yield return 0.5;
            yield return 1;
        }
    }

    private async Task CheckAsync(ScriptStep step)
    {
        FolderState written;
        await using (var folder = new ScriptedFolder(_path, isMember))
        {
            var state = folder.Read();
            Assert.True(step.IsKeptBy(state), $"the folder has {state} in {step}. {folder.Health.Cause}");
            Assert.Equal(Damage.None, folder.Health.Damage);
            if (step.Kind is StepKind.GiveUp or StepKind.LogRepair)
                CheckSetAside(step, isLastCopy: state == default);

            // The next write must not touch what has survived, and must not revive what was torn.
            var row = ScriptedFolder.RowAfter(state.Tail, _random.Next(2) == 0 ? 16 : ScriptedFolder.SegmentLength, _random);
            await folder.WriteAsync(state.Tail, [row]);
            written = state with { Tail = row.AsTail() };
            Assert.Equal(written, folder.Read());
        }
        using var stored = IStoredLog.Open(_path, isInUse: false);
        stored.CheckAsStart();
        Assert.Equal(written.Tail, stored.ReadTail());
        Assert.Single(SegmentFolder.List(_path));
    }

    private void CheckSetAside(ScriptStep step, bool isLastCopy)
    {
        string aside = Path.Combine(_path, DamagedFiles.Name, $"{step.Repairs}");
        if (!isLastCopy && !File.Exists(Path.Combine(aside, LogFile.Name)))
            return;
        using var log = IStoredLog.Open(aside, isInUse: false);
        Assert.Equal(step.Before.Tail, log.Read(log.ReadLastTrimmed(), long.MaxValue, default).Last().AsTail());
    }
}
