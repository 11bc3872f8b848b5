using Coordination.Storage.Values;

namespace Coordination.Cluster.Tests.Disks.PowerCuts;

/// <summary>A power failure after each call with which the storage changes its folder.</summary>
[Trait("Length", "long")]
public sealed class PowerCutTests(ITestOutputHelper output)
{
    private static readonly Lazy<Task<List<DiskCall>>> s_member =
        new(static () => RecordAsync(isMember: true, hasValueFiles: true, ClusterSettings.Seed));

    [Theory]
    [InlineData(false, false)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    [InlineData(true, true)]
    public async Task Acknowledged_writes_and_votes_survive_each_cut(bool isMember, bool hasValueFiles)
    {
        foreach (int seed in Enumerable.Range(ClusterSettings.Seed, ClusterSettings.PowerCutSeeds))
        {
            var calls = await RecordAsync(isMember, hasValueFiles, seed);
            Assert.Equal(hasValueFiles, calls.Exists(IsOfValueFile));
            using var cutter = new PowerCutter(isMember, hasValueFiles, seed);
            if (await cutter.FindLossAsync(calls) is { } loss)
                Assert.Fail(loss);
            output.WriteLine($"COORDINATION_CLUSTER_SEED={seed}: {cutter.Cuts} cuts at {calls.Count} calls");
        }
    }

    [Fact]
    public async Task Each_missing_flush_of_a_value_file_is_detected()
    {
        var calls = await s_member.Value;
        await ExpectLossWithoutEachAsync(calls, index => IsOfValueFile(calls[index]), "its value file");
    }

    [Fact]
    public async Task Each_missing_flush_of_a_new_name_is_detected()
    {
        var calls = await s_member.Value;
        await ExpectLossWithoutEachAsync(
            calls, index => calls[index - 1].Kind == CallKind.CreateFile && IsOfValueFile(calls[index - 1]), "is missing");
    }

    [Fact]
    public async Task Each_missing_flush_of_a_row_or_a_vote_is_detected()
    {
        var calls = await s_member.Value;
        await ExpectLossWithoutEachAsync(
            calls, index => IsCommitOf(calls, index, StepKind.Append, StepKind.Vote), "the folder has");
        // A truncation shortens the value file after its commit. A cut that keeps only that leaves a row without its value.
        await ExpectLossWithoutEachAsync(
            calls, index => IsCommitOf(calls, index, StepKind.Truncation), "the folder has", "is truncated to");
    }

    [Fact]
    public async Task Early_recycling_is_detected()
    {
        List<DiskCall> calls = [.. await s_member.Value];
        int trim = Enumerable.Range(0, calls.Count).First(index => IsCommitOf(calls, index, StepKind.Trim));
        int write = calls.FindIndex(trim, static call => call.Kind == CallKind.Write && IsOfValueFile(call));
        Assert.Contains(calls[..trim], call => call.Path == calls[write].Path);

        // No flush is missing, but the first bytes of the next append reach their file before the trim is durable.
        calls.InsertRange(trim, [calls[write], new DiskCall(CallKind.Flush, calls[write].Path)]);

        await ExpectLossAsync(calls, trim + 1, "does not match the checksum");
    }

    private static bool IsOfValueFile(DiskCall call) => ValueFileNames.IsValid(call.Path);

    // Whether a call is the last flush of the log's WAL in a step of these kinds.
    private static bool IsCommitOf(List<DiskCall> calls, int index, params StepKind[] kinds)
    {
        var step = ScriptStep.Of(calls[calls.FindLastIndex(index, static call => call.Kind == CallKind.Note)]);
        var later = calls.Skip(index + 1).TakeWhile(static call => call.Kind != CallKind.Note);
        return kinds.Contains(step.Kind) && FlushesWal(calls[index]) && !later.Any(FlushesWal);

        static bool FlushesWal(DiskCall call) => call is { Kind: CallKind.Flush, Path: "log.db-wal" };
    }

    private static async Task ExpectLossWithoutEachAsync(List<DiskCall> calls, Func<int, bool> isChosen, params string[] causes)
    {
        int[] flushes = [.. Enumerable.Range(0, calls.Count).Where(i => calls[i].Kind == CallKind.Flush).Where(isChosen)];
        Assert.NotEmpty(flushes);
        foreach (int flush in flushes)
            await ExpectLossAsync([.. calls[..flush], .. calls[(flush + 1)..]], flush, causes);
    }

    private static async Task ExpectLossAsync(List<DiskCall> calls, int changed, params string[] causes)
    {
        using var cutter = new PowerCutter(isMember: true, hasValueFiles: true, ClusterSettings.Seed);
        string loss = await cutter.FindLossAsync(calls, changed)
            ?? $"no loss with COORDINATION_CLUSTER_SEED={ClusterSettings.Seed}";
        Assert.True(causes.Any(loss.Contains), $"expected '{string.Join("' or '", causes)}' after changing call {changed}: {loss}");
    }

    // A write with a function that flushes.c does not replace would never be cut, so the trace must explain the whole folder.
    private static async Task<List<DiskCall>> RecordAsync(bool isMember, bool hasValueFiles, int seed)
    {
        using TemporaryDirectory real = new(), replayed = new();
        var calls = await FolderScript.RecordAsync(real.Path, isMember, hasValueFiles, seed);
        var disk = new TearingDisk();
        calls.ForEach(disk.Apply);
        disk.WriteRemains(replayed.Path, new Random(seed), chance: 1);
        Assert.Equal(ContentOf(real.Path), ContentOf(replayed.Path));
        return calls;

        static IEnumerable<string> ContentOf(string folder) => Directory.GetFiles(folder, "*", SearchOption.AllDirectories).Order()
            .Select(file => $"{Path.GetRelativePath(folder, file)} {Convert.ToHexString(File.ReadAllBytes(file))}");
    }
}
