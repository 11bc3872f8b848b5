using System.Text.Json;
using Coordination.Storage;
using Coordination.Storage.Folders;
using Coordination.Storage.Tests.OldFolders;

namespace Coordination.Cluster.Tests.Disks.PowerCuts;

/// <summary>A power failure after each call with which the storage changes its folder.</summary>
[Trait("Length", "long")]
public sealed class PowerCutTests(ITestOutputHelper output)
{
    private const int CutRecoveries = 30;

    private static readonly Lazy<Task<Recording>> s_member = new(static () => RecordAsync(isMember: true, ClusterSettings.Seed));

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Acknowledged_writes_and_votes_survive_each_cut(bool isMember)
    {
        foreach (int seed in Enumerable.Range(ClusterSettings.Seed, ClusterSettings.PowerCutSeeds))
            await ExpectNoLossAsync(await RecordAsync(isMember, seed), isMember, seed);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Old_folder_survives_each_cut_of_its_conversion(bool isMember)
    {
        foreach (int seed in Enumerable.Range(ClusterSettings.Seed, ClusterSettings.PowerCutSeeds))
            await ExpectNoLossAsync(await RecordConversionAsync(isMember, seed), isMember, seed);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Second_cut_during_the_recovery_loses_nothing(bool isConversion)
    {
        int seed = ClusterSettings.Seed;
        var first = isConversion ? await RecordConversionAsync(isMember: true, seed) : await s_member.Value;
        using var remains = new TemporaryDirectory();
        WriteRemains(first, remains.Path, isConversion ? CutRecoveries / 3 : CutRecoveries, new Random(seed));

        foreach (var recovery in await FolderScript.RecordStartsAsync(remains.Path, isMember: true, seed))
            await ExpectNoLossAsync(recovery, isMember: true, seed);
    }

    [Theory]
    [InlineData(StepKind.Append)]
    [InlineData(StepKind.Vote)]
    [InlineData(StepKind.Truncation)]
    [InlineData(StepKind.Kill)]
    public async Task Missing_flush_of_a_frame_is_detected(StepKind kind)
    {
        var member = await s_member.Value;
        await ExpectLossWithoutEachAsync(
            member, index => member.StepAt(index).Kind == kind && member.FlushesFrame(index),
            "the folder has", "are lost", "no valid frame", "is corrupt");
    }

    [Fact]
    public async Task Missing_flush_of_the_name_of_a_segment_is_detected()
    {
        var member = await s_member.Value;
        await ExpectLossWithoutEachAsync(member, member.FlushesNameOfUsedSegment, "is missing");
    }

    [Fact]
    public async Task Recycling_before_the_trim_is_durable_is_detected()
    {
        var member = await s_member.Value;
        var calls = member.Calls;
        int recycling = calls.FindIndex(static call =>
            call.Kind is CallKind.Rename or CallKind.Delete && call.Path.EndsWith("1.segment", StringComparison.Ordinal));
        int trim = calls.FindIndex(static call => call.Kind == CallKind.Note && ScriptStep.Of(call).Kind == StepKind.Trim);
        Assert.InRange(trim, 0, recycling);

        DiskCall[] early = [calls[recycling], new(CallKind.Flush, Path.GetDirectoryName(calls[recycling].Path)!)];

        await ExpectLossAsync(member with { Calls = [.. calls[..(trim + 1)], .. early] }, trim + 1, "is missing");
    }

    [Fact]
    public async Task Accepting_a_log_before_its_segments_are_in_place_is_detected()
    {
        var conversion = await RecordConversionAsync(isMember: true, ClusterSettings.Seed);
        var calls = conversion.Calls;
        int move = calls.FindIndex(static call =>
            call.Kind == CallKind.Rename && call.Text.StartsWith("segments-", StringComparison.Ordinal));
        int accept = calls.FindIndex(static call => call.Kind == CallKind.Rename && call.Text == "accepted");

        await ExpectLossAsync(conversion with { Calls = [.. calls[..move], .. calls[accept..(accept + 2)]] }, move, "is missing");
    }

    private static async Task<Recording> RecordAsync(bool isMember, int seed)
    {
        using var folder = new TemporaryDirectory();
        return await FolderScript.RecordAsync(folder.Path, isMember, seed);
    }

    private static async Task<Recording> RecordConversionAsync(bool isMember, int seed)
    {
        var random = new Random(seed);
        List<LogRow> rows = [];
        while (rows.Count < 12)
            rows.Add(ScriptedFolder.RowAfter(rows.LastOrDefault().AsTail(), random.Next(16, 4097), random));
        var state = new FolderState { Tail = rows[^1].AsTail() };
        if (isMember)
            state = state with { Term = 2, Vote = 3, Commit = 10 };
        using var parent = new TemporaryDirectory();
        string folder = Directory.CreateDirectory(parent.Combine("old")).FullName;
        var raft = isMember ? new RaftRow(1, 11) { Term = state.Term, Vote = (state.Vote, 1), Commit = state.Commit } : null;
        OldFolder.Create(folder, rows, checkpoint: 8, raft);
        File.WriteAllText($"{folder}.step", JsonSerializer.Serialize(new ScriptStep(StepKind.Start, state, state)));
        return Assert.Single(await FolderScript.RecordStartsAsync(parent.Path, isMember, seed));
    }

    // Cuts before flushes, where most is undecided. Each folder gets a file with the promises of its step.
    private static void WriteRemains(Recording recording, string parent, int count, Random random)
    {
        int[] flushes = [.. Enumerable.Range(0, recording.Calls.Count).Where(i => recording.Calls[i].Kind == CallKind.Flush)];
        random.Shuffle(flushes);
        var disk = recording.CreateDisk();
        foreach (var (index, call) in recording.Calls.Index())
        {
            if (flushes.AsSpan(0, count).Contains(index))
            {
                disk.WriteRemains(Path.Combine(parent, $"{index}"), random);
                File.WriteAllText(Path.Combine(parent, $"{index}.step"), JsonSerializer.Serialize(recording.StepAt(index)));
            }
            disk.Apply(call);
        }
    }

    private static async Task ExpectLossWithoutEachAsync(Recording recording, Func<int, bool> isChosen, params string[] causes)
    {
        var calls = recording.Calls;
        int[] flushes = [.. Enumerable.Range(0, calls.Count).Where(i => calls[i].Kind == CallKind.Flush).Where(isChosen)];
        Assert.NotEmpty(flushes);
        foreach (int flush in flushes)
            await ExpectLossAsync(recording with { Calls = [.. calls[..flush], .. calls[(flush + 1)..]] }, flush, causes);
    }

    private static async Task ExpectLossAsync(Recording recording, int changed, params string[] causes)
    {
        using var cutter = new PowerCutter(isMember: true, ClusterSettings.Seed);
        string loss = await cutter.FindLossAsync(recording, changed)
            ?? $"no loss with COORDINATION_CLUSTER_SEED={ClusterSettings.Seed}";
        Assert.True(causes.Any(loss.Contains), $"expected '{string.Join("' or '", causes)}' after changing call {changed}: {loss}");
    }

    private async Task ExpectNoLossAsync(Recording recording, bool isMember, int seed)
    {
        using var cutter = new PowerCutter(isMember, seed);
        if (await cutter.FindLossAsync(recording) is { } loss)
            Assert.Fail(loss);
        output.WriteLine($"COORDINATION_CLUSTER_SEED={seed}: {cutter.Cuts} cuts at {recording.Calls.Count} calls");
    }
}
