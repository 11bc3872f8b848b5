using System.Text.Json;
using Coordination.Engine.Checkpoint;
using Coordination.Ensemble.Disk;
using Coordination.Ensemble.Messages;
using Coordination.Ensemble.Rows;
using Coordination.Ensemble.Servers;
using Coordination.Ensemble.Transport;
using Coordination.Storage;
using Coordination.Storage.Sqlite;
using JuteBuffer = Coordination.Protocol.JuteBuffer;

namespace Coordination.Cluster.Tests.Disks.PowerCuts;

/// <summary>Does to a folder all that a server does, and notes each step in the trace. It is the entry point of this assembly,
/// because only a new process can preload flushes.c.</summary>
internal sealed class FolderScript(string path, DiskTrace trace, bool isMember, bool hasValueFiles, Random random)
{
    // All rows from the first one, as a leader has them.
    private readonly List<LogRow> _rows = [];
    private ScriptedFolder _folder = null!;
    private FolderState _state;
    private int _repairs;
    private bool _isPlain;

    private MemberFolder Member => _folder.Member!;

    private LogTail Tail => _rows.LastOrDefault().AsTail();

    /// <summary>Runs the script in another process, and returns its calls.</summary>
    public static async Task<List<DiskCall>> RecordAsync(string folder, bool isMember, bool hasValueFiles, int seed)
    {
        using var records = new TemporaryDirectory();
        var trace = new DiskTrace(folder, records.Path);
        var start = BuiltProgram.StartInfo(typeof(FolderScript).Assembly.Location);
        Array.ForEach(
            [nameof(FolderScript), folder, records.Path, $"{isMember}", $"{hasValueFiles}", $"{seed}"], start.ArgumentList.Add);
        foreach (var (name, value) in trace.Environment)
            start.Environment[name] = value;
        await ClientProgram.RunAsync(start, "dotnet-sdk-11.0", Wait.Timeout);
        return trace.Take();
    }

    public static async Task<int> Main(string[] arguments)
    {
        if (arguments is not [nameof(FolderScript), var folder, var records, var member, var values, var seed])
            return await Xunit.Runner.InProc.SystemConsole.ConsoleRunner.Run(arguments);
        await new FolderScript(folder, new(folder, records), bool.Parse(member), bool.Parse(values), new(int.Parse(seed)))
            .RunAsync();
        return 0;
    }

    private async Task RunAsync()
    {
        Begin(StepKind.Start, default);
        _folder = new ScriptedFolder(path, isMember, hasValueFiles);
        if (isMember)
            await VoteAsync();
        // The trim frees more files than stay spare, and the next append recycles one.
        await FillFilesAsync(4);
        await TrimAsync(isKilled: false);
        await FillFilesAsync(2);
        await TrimAsync(isKilled: true);
        await FillFilesAsync(1);
        await CleanUpAsync();
        if (isMember)
        {
            await TruncateAsync();
            await RepairAsync();
        }

        await FillFilesAsync(1);
        Begin(StepKind.WayBack, _state);
        await RestartAsync(writesValueFiles: false);
        _folder.MoveValuesBack();
        _isPlain = true;
        // These overwrite the WAL from its start.
        await FillFilesAsync(1);
        Begin(StepKind.Stop, _state);
        await _folder.DisposeAsync();
    }

    // The next appends begin new WALs.
    private async Task CleanUpAsync()
    {
        await TrimAsync(isKilled: false);
        Begin(StepKind.Cleanup, _state);
        _folder.Files.SqliteLog.Shrink(maxCopied: long.MaxValue, minUnused: 0);
        ((SqliteCheckpoint)_folder.Files.Checkpoint).TruncateWal();
        await FillFilesAsync(1);
        await TrimAsync(isKilled: false);
    }

    private async Task TruncateAsync()
    {
        await AppendAsync(Small(), Small());
        await FillFilesAsync(1);
        await VoteAsync();
        // In the middle of an append, and across files.
        _rows.RemoveRange((int)_state.Tail.Position - 4, 4);
        var previous = Tail;
        var rows = AddRows(Small());
        Begin(StepKind.Truncation, _state with { Tail = Tail });
        await _folder.WriteAsync(previous, rows);
        await FillFilesAsync(1);
    }

    private async Task RepairAsync()
    {
        Transfer(StepKind.Transfer);
        await FillFilesAsync(1);

        _repairs++;
        Begin(StepKind.GiveUp, default);
        Member.GiveUp();
        await RestartAsync(hasValueFiles);
        Transfer(StepKind.Transfer);
        await FillFilesAsync(1);

        _repairs++;
        Begin(StepKind.CheckpointRepair, _state);
        Member.Found(Damage.Checkpoint, new LogCorruptException("the script says so"));
        string subfolder = ReceiveCheckpoint(_rows[(int)_state.Commit - 1].AsTail());
        var row = CheckpointScan.VerifyCopy(Path.Combine(subfolder, CheckpointFile.Name), default);
        Assert.True(Member.TryReplaceCheckpoint(subfolder, row));
        await AppendAsync(Small());

        _repairs++;
        Member.Found(Damage.Log, new LogCorruptException("the script says so"));
        Transfer(StepKind.LogRepair);
        await FillFilesAsync(1);
    }

    // Three rows for each file. The last one can make the file so long that it is cut when it becomes spare.
    private async Task FillFilesAsync(int files)
    {
        for (int file = 0; file < files; file++)
        {
            await AppendAsync(Small());
            await AppendAsync(Small(), (ScriptedFolder.ValueFileLength / 2) + Small());
        }
    }

    private Task AppendAsync(params int[] lengths)
    {
        var previous = Tail;
        var rows = AddRows(lengths);
        Begin(StepKind.Append, _state with { Tail = Tail });
        return _folder.WriteAsync(previous, rows, random.Next(2) == 0 ? _state : null);
    }

    private Task VoteAsync()
    {
        Begin(StepKind.Vote, _state with { Term = _state.Term + 1, Vote = random.Next(1, 4) });
        return _folder.WriteAsync(Tail, [], _state);
    }

    private async Task TrimAsync(bool isKilled)
    {
        Begin(StepKind.Checkpoint, _state with { Commit = isMember ? Tail.Position : 0 });
        if (isMember)
            await _folder.WriteAsync(Tail, [], _state);
        var checkpoint = _folder.Files.Checkpoint;
        var delta = new CheckpointDelta
        {
            Base = await checkpoint.ReadStateAsync(default),
            Target = StateAt(Tail),
            Znodes = [],
            Sessions = new Dictionary<long, SessionRecord?>(),
            Counters = new Dictionary<string, long>(),
        };
        Assert.True(await checkpoint.AdvanceAsync(delta, default));
        await checkpoint.FlushAsync(default);

        Begin(isKilled ? StepKind.Kill : StepKind.Trim, _state with { Trimmed = Tail.Position - 1 });
        if (isKilled)
            await KillDuringTrimAsync();
        else
            await _folder.Files.Log.TrimAsync(Tail.Position, default);
        Assert.Equal(_state, _folder.Read());
    }

    // A failed flush leaves the log as a kill does: the next start finds a trim that is not durable.
    private async Task KillDuringTrimAsync()
    {
        trace.FailFlushes();
        await Assert.ThrowsAsync<LogCorruptException>(async () => await _folder.Files.Log.TrimAsync(Tail.Position, default));
        trace.Heal();
        await RestartAsync(hasValueFiles);
    }

    // The checkpoint ends with the first row. The transfer has two more, and an append brings the last.
    private void Transfer(StepKind kind)
    {
        var start = Tail;
        var rows = AddRows(Small(), Small(), Small(), Small());
        Begin(kind, new FolderState(Tail, start.Position, _state.Term + 1, Vote: 2, rows[^2].Position));
        string subfolder = ReceiveCheckpoint(rows[0].AsTail());
        var files = _folder.Files;
        var header = new TransferHeader(_state.Term, files.Log.Incarnation, files.TicketKey.ToArray(), start, FileLength: 0);
        using var connection = ConnectionWith([.. rows[..^1].Select(FrameOf), WriteState]);
        var received = TransferredFiles.ReceiveLog(connection, header, subfolder, admit: static _ => { });
        Member.Write(new FolderWrite(received, rows[^2].AsTail(), rows[^1..], ScriptedFolder.StoredOf(_state)));

        static Action<JuteBuffer> FrameOf(LogRow row) => frame =>
        {
            frame.WriteBool(true);
            MessageCodec.WriteRow(frame, row);
        };

        static void WriteState(JuteBuffer frame)
        {
            frame.WriteBool(false);
            frame.WriteRaw(EnsembleJson.Encode(ScriptedFolder.Servers));
        }
    }

    private string ReceiveCheckpoint(LogTail last)
    {
        using var leader = new TemporaryDirectory();
        string sent = leader.Combine(CheckpointFile.Name);
        SqliteCheckpoint.Create(sent, _folder.Files.Log.Incarnation, StateAt(last), Genesis.Znodes());
        byte[] content = File.ReadAllBytes(sent);
        string subfolder = ReceivedFolder.Create(Member.Files);
        using var connection = ConnectionWith([frame => frame.WriteRaw(content)]);
        TransferredFiles.ReceiveFile(
            connection, Path.Combine(subfolder, CheckpointFile.Name), content.Length, admit: static _ => { });
        return subfolder;
    }

    private static TransferConnection ConnectionWith(List<Action<JuteBuffer>> frames)
    {
        var sent = new MemoryStream();
        var connection = new TransferConnection(new FrameStream(sent), CancellationToken.None);
        frames.ForEach(connection.Write);
        sent.Position = 0;
        return connection;
    }

    private async Task RestartAsync(bool writesValueFiles)
    {
        await _folder.DisposeAsync();
        _folder = new ScriptedFolder(path, isMember, writesValueFiles);
    }

    private static CheckpointState StateAt(LogTail tail) =>
        Genesis.State with { Position = tail.Position, Zxid = tail.LastZxid, Checksum = tail.Checksum };

    // Within one block, but long enough never to match other bytes by chance.
    private int Small() => random.Next(16, 4097);

    private List<LogRow> AddRows(params int[] lengths)
    {
        foreach (int length in lengths)
            _rows.Add(ScriptedFolder.RowAfter(Tail, length, random));
        return _rows[^lengths.Length..];
    }

    private void Begin(StepKind kind, FolderState after)
    {
        trace.Note(JsonSerializer.Serialize(new ScriptStep(kind, _state, after) { IsPlain = _isPlain, Repairs = _repairs }));
        _state = after;
    }
}
