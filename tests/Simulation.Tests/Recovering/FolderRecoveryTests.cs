using Coordination.Engine;
using Coordination.Ensemble.Copies;
using Coordination.Ensemble.Disk;
using Coordination.Ensemble.Servers;
using Coordination.Server;
using Coordination.Server.Backups;
using Coordination.Storage;
using Coordination.Storage.Folders;
using static Coordination.Simulation.Tests.Recovering.TestFolders;

namespace Coordination.Simulation.Tests.Recovering;

public sealed class FolderRecoveryTests : IDisposable
{
    private readonly TestFolders _folders = new();
    private readonly TestLog _log = TestLog.Found().Create("/kept").OpenSession(7).Create("/lock", owner: 7);

    public void Dispose() => _folders.Dispose();

    [Theory]
    [InlineData(true, 0)]
    [InlineData(false, 4)]
    public async Task Recovered_folder_has_a_new_epoch_and_only_the_kept_sessions(bool endsSessions, int sessions)
    {
        // Their deletions need several rows.
        var log = Enumerable.Range(1, 3)
            .Aggregate(_log, static (earlier, id) => earlier.OpenSession(id).Create($"/{id}{new string('x', 70_000)}", owner: id));
        string behind = await _folders.CreateAsync(1, _log);
        string latest = await _folders.CreateAsync(2, log);
        string[] before = Hashes(behind);

        await RecoverAsync([behind, latest], endsSessions, allowsFounding: false);

        Assert.Equal(before, Hashes(behind));
        await using var started = Start(latest);
        var state = (await ReplicaLoader.LoadAsync(Guid.Empty, started.Log, started.Checkpoint, null, default)).State;
        Assert.Equal((sessions, 2), (state.Sessions.Count, Zxid.EpochOf(state.LastZxid)));
        Assert.Equal(endsSessions, state.Tree.Find("/lock"u8) is null);
        Assert.NotNull(state.Tree.Find("/kept"u8));
        Assert.Null(started.SegmentLog.ReadRaft());
        Assert.Null(MemberFile.Read(latest));
        Assert.Equal(log.Ensemble, Assert.Single(PredecessorFile.Read(latest)!));
        Assert.False(started.SegmentLog.AllowsFounding);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public async Task Write_of_a_server_after_the_verification_prevents_the_recovery(int started)
    {
        string[] paths = [await _folders.CreateAsync(1, _log), await _folders.CreateAsync(2, _log)];
        using var folders = Open(paths);
        var recovery = new FolderRecovery(folders);
        await using (var server = Start(paths[started]))
            server.SegmentLog.Replace([_log.Create("/later").Rows[^1]], _log.Tail, raft: null);

        var failure = await Assert.ThrowsAsync<DataFolderException>(
            () => recovery.CompleteAsync([_log.Elect(2).Rows[^1]], allowsFounding: false));

        Assert.Equal($"{paths[started]} is in use by another process", failure.Message);
        Assert.NotNull(MemberFile.Read(paths[0]));
    }

    [Fact]
    public async Task Permit_outlasts_a_waiting_start_and_ends_with_the_founding()
    {
        string path = await _folders.CreateAsync(1, _log);
        await RecoverAsync([path], endsSessions: true, allowsFounding: true);
        Assert.True(new FoundingFile(path).IsFolderOfEnsemble());
        await using (var waiting = Start(path))
            waiting.SegmentLog.Replace([], default, new RaftRow(1, 11));

        await using var founder = Start(path);
        Assert.True(founder.SegmentLog.AllowsFounding);
        founder.SegmentLog.Replace([], default, new RaftRow(1, 11) { Term = 3 });

        await using var afterKill = Start(_folders.Copy(path));
        Assert.False(afterKill.SegmentLog.AllowsFounding);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(EnsembleState.MaxPredecessors)]
    public void Random_damage_to_the_predecessors_is_an_error_or_leaves_valid_ids(int earlier)
    {
        var random = new Random(84);
        string folder = Directory.CreateDirectory(_folders.NewPath()).FullName;
        string file = Path.Combine(folder, PredecessorFile.Name);
        var left = new EnsembleState(new Guid(NextBytes(16)), 1, [], 0, [])
        {
            Predecessors = [.. Enumerable.Range(0, earlier).Select(_ => new Guid(NextBytes(16)))],
        };
        PredecessorFile.Write(folder, left);
        Assert.Equal(left.Lineage, PredecessorFile.Read(folder));
        byte[] intact = File.ReadAllBytes(file);
        for (int i = 0; i < 500; i++)
        {
            int start = random.Next(intact.Length);
            int end = i % 4 == 0 ? intact.Length : start + random.Next(2);
            File.Delete(file);
            File.WriteAllBytes(file, [.. intact[..start], .. NextBytes(random.Next(3)), .. intact[end..]]);
            try
            {
                var read = PredecessorFile.Read(folder)!;
                Assert.InRange(read.Count, 1, left.Lineage.Count);
                Assert.InRange(read.Except(left.Lineage).Count(), 0, 1);
                // It would make each server with an empty folder a predecessor.
                Assert.DoesNotContain(Guid.Empty, read);
            }
            catch (DataFolderException failure)
            {
                Assert.StartsWith($"{file} cannot be used", failure.Message, StringComparison.Ordinal);
            }
        }

        byte[] NextBytes(int count) => [.. Enumerable.Range(0, count).Select(_ => (byte)random.Next(256))];
    }

    private static async Task RecoverAsync(string[] paths, bool endsSessions, bool allowsFounding)
    {
        using var folders = Open(paths);
        var recovery = new FolderRecovery(folders);
        var rows = RecoveryRows.Create(await LoadAsync(folders), recovery.LastEpoch + 1, endsSessions, DateTimeOffset.UnixEpoch);
        await recovery.CompleteAsync(rows, allowsFounding);
    }
}
