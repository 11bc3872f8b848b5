using System.Buffers.Binary;
using Coordination.Ensemble.Messages;
using Coordination.Storage;
using Coordination.Storage.Sqlite;
using Coordination.Storage.Values;

namespace Coordination.Cluster.Tests.Disks.PowerCuts;

/// <summary>Cuts the power after each call of a <see cref="FolderScript"/>, and starts from what is left.</summary>
internal sealed class PowerCutter(bool isMember, bool hasValueFiles, int seed) : IDisposable
{
    private const int UserVersionOffset = 60;

    // In memory, because thousands of starts would wait for a disk.
    private readonly string _path = Directory.CreateDirectory($"/dev/shm/coordination-{Guid.NewGuid():N}").FullName;
    private readonly Random _random = new(seed);

    public int Cuts { get; private set; }

    /// <summary>Describes the first cut from a call on that breaks a promise; null if none does.</summary>
    public async Task<string?> FindLossAsync(IReadOnlyList<DiskCall> calls, int first = 0)
    {
        var disk = new TearingDisk();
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
        if (step.IsPlain)
            CheckPlain();
        bool goesBack = step.Kind == StepKind.WayBack;
        await using (var folder = new ScriptedFolder(_path, isMember, hasValueFiles && !goesBack))
        {
            var state = folder.Read();
            Assert.True(
                state.Keeps(step.Before) || state.Keeps(step.After), $"the folder has {state} in {step}. {folder.Health.Cause}");
            Assert.Equal(Damage.None, folder.Health.Damage);
            if (step.Kind is StepKind.GiveUp or StepKind.LogRepair)
                CheckSetAside(step, isLastCopy: state == default);

            // The next writes must not touch what has survived.
            if (goesBack)
                folder.MoveValuesBack();
            var row = ScriptedFolder.RowAfter(state.Tail, ScriptedFolder.ValueFileLength, _random);
            await folder.WriteAsync(state.Tail, [row]);
            Assert.Equal(state with { Tail = row.AsTail() }, folder.Read());
        }
        if (goesBack)
            CheckPlain();
    }

    // Earlier versions read the header without the WAL.
    private void CheckPlain()
    {
        byte[] log = File.ReadAllBytes(Path.Combine(_path, LogFile.Name));
        Assert.InRange(BinaryPrimitives.ReadInt32BigEndian(log.AsSpan(UserVersionOffset)), 1, LogFile.DigestVersion);
        Assert.Empty(ValueFileNames.List(_path));
    }

    private void CheckSetAside(ScriptStep step, bool isLastCopy)
    {
        string path = Path.Combine(_path, DamagedFiles.Name, $"{step.Repairs}", LogFile.Name);
        if (!isLastCopy && !File.Exists(path))
            return;
        using var log = new LogReader(LogFile.Format.OpenUnchanged(path));
        Assert.Equal(step.Before.Tail, log.Read(log.ReadState().Trimmed, long.MaxValue, default).Last().AsTail());
    }
}
