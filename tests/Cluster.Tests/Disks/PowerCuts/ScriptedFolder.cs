using Coordination.Consensus;
using Coordination.Engine.Checkpoint;
using Coordination.Ensemble;
using Coordination.Ensemble.Disk;
using Coordination.Ensemble.Repairing;
using Coordination.Ensemble.Rows;
using Coordination.Ensemble.Servers;
using Coordination.Storage;
using Coordination.Storage.Folders;
using Coordination.Storage.Segments;
using Microsoft.Extensions.Logging.Abstractions;

namespace Coordination.Cluster.Tests.Disks.PowerCuts;

/// <summary>A data folder that is opened and written as a standalone silo or a member does it.</summary>
internal sealed class ScriptedFolder : IAsyncDisposable
{
    public const int SegmentLength = 16 << 10;

    private readonly DataFolder? _standalone;

    public ScriptedFolder(string path, bool isMember)
    {
        var options = new LogOptions { MinSegmentLength = SegmentLength, MaxSegmentLength = SegmentLength };
        var logger = new MemberLogger(NullLogger<EnsembleNode>.Instance);
        if (isMember)
            Member = new FolderOpener(path, server: 1, Open, Health, logger).Open().Folder;
        else
            _standalone = Open();

        DataFolder Open() => DataFolder.Open(path, Genesis.State, Genesis.Znodes(), options);
    }

    /// <summary>It has another voter, so that the folder can be repaired.</summary>
    public static EnsembleState Servers { get; } =
        new(Guid.Empty, 1, [new EnsembleServer(2, "other", 1, 0, default, "") { IsVoter = true }], 0, []);

    public FolderHealth Health { get; } = new();

    public MemberFolder? Member { get; }

    public DataFolder Files => _standalone ?? Member!.Files.Folder;

    public static StoredState StoredOf(FolderState state) => new(state.Term, new MemberId(state.Vote, 1), state.Commit, Servers);

    public static LogRow RowAfter(LogTail tail, int length, Random random)
    {
        byte[] body = new byte[length];
        random.NextBytes(body);
        // The format level. Rows with a digest have another kind of checksum.
        body[0] = (byte)(random.Next(4) == 0 ? Engine.Log.LogFormat.DigestLevel : 1);
        return tail.Next(tail.LastZxid + 1, tail.LastZxid + 1, body);
    }

    public async Task WriteAsync(LogTail previous, IReadOnlyList<LogRow> rows, FolderState? state = null)
    {
        if (Member is null)
            Assert.True(await Files.Log.AppendAsync(rows, previous));
        else
            Member.Write(new FolderWrite(null, previous, rows, state is null ? null : StoredOf(state.Value)));
    }

    /// <summary>Reads the state, and computes its tail from the bodies of all rows.</summary>
    public FolderState Read()
    {
        var log = Files.SegmentLog;
        var trimmed = log.ReadLastTrimmed();
        var tail = log.Read(trimmed, long.MaxValue, default)
            .Aggregate(trimmed, static (last, row) => last.Next(row.FirstZxid, row.LastZxid, row.Body).AsTail());
        var raft = log.ReadRaft();
        return new FolderState(tail, trimmed.Position, raft?.Term ?? 0, raft?.Vote.Server ?? 0, raft?.Commit ?? 0);
    }

    public ValueTask DisposeAsync() => Files.DisposeAsync();
}
