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
internal sealed class FolderScript(string path, DiskTrace trace, bool isMember, Random random)
{
    private const string NextFolder = "next folder";

    // All rows from the first one, as a leader has them.
    private readonly List<LogRow> _rows = [];
    private ScriptedFolder _folder = null!;
    private FolderState _state;
    private int _repairs;

    private MemberFolder Member => _folder.Member!;

    private LogTail Tail => _rows.LastOrDefault().AsTail();

    /// <summary>Runs the script in an empty folder.</summary>
    public static async Task<Recording> RecordAsync(string folder, bool isMember, int seed)
    {
        var recording = new Recording([], await RunProcessAsync(nameof(RunAsync), folder, isMember, seed));
        recording.AssertExplains(folder);
        return recording;
    }

    /// <summary>Starts from each subfolder, and appends a row. A file NAME.step has the promises of the subfolder NAME.</summary>
    public static async Task<List<Recording>> RecordStartsAsync(string parent, bool isMember, int seed)
    {
        var folders = Directory.GetDirectories(parent).Order()
            .Select(static path => (Path: path, Before: TearingDisk.CallsOf(path))).ToList();
        var calls = await RunProcessAsync(nameof(StartAsync), parent, isMember, seed);
        int[] starts = [.. calls.Index().Where(static each => each.Item.Text == NextFolder).Select(static each => each.Index)];
        return [.. folders.Select((folder, i) =>
        {
            var own = calls[(starts[i] + 1)..(i + 1 < starts.Length ? starts[i + 1] : calls.Count)];
            var recording = new Recording(folder.Before, own.ConvertAll(call => call.Below(Path.GetFileName(folder.Path))));
            recording.AssertExplains(folder.Path);
            return recording;
        })];
    }

    public static async Task<int> Main(string[] arguments)
    {
        if (arguments is not [nameof(FolderScript), var script, var folder, var records, var member, var seed])
            return await Xunit.Runner.InProc.SystemConsole.ConsoleRunner.Run(arguments);
        var (trace, random) = (new DiskTrace(folder, records), new Random(int.Parse(seed)));
        if (script == nameof(RunAsync))
        {
            await new FolderScript(folder, trace, bool.Parse(member), random).RunAsync();
            return 0;
        }
        foreach (string subfolder in Directory.GetDirectories(folder).Order())
            await new FolderScript(subfolder, trace, bool.Parse(member), random).StartAsync();
        return 0;
    }

    private static async Task<List<DiskCall>> RunProcessAsync(string script, string folder, bool isMember, int seed)
    {
        using var records = new TemporaryDirectory();
        var trace = new DiskTrace(folder, records.Path);
        var start = BuiltProgram.StartInfo(typeof(FolderScript).Assembly.Location);
        Array.ForEach([nameof(FolderScript), script, folder, records.Path, $"{isMember}", $"{seed}"], start.ArgumentList.Add);
        foreach (var (name, value) in trace.Environment)
            start.Environment[name] = value;
        await ClientProgram.RunAsync(start, "dotnet-sdk-11.0", Wait.Timeout);
        return trace.Take();
    }

    private async Task StartAsync()
    {
        trace.Note(NextFolder);
        trace.Note(File.ReadAllText($"{path}.step"));
        _folder = new ScriptedFolder(path, isMember);

        // From here on, the folder must keep what this start has found.
        _state = _folder.Read();
        var previous = _state.Tail;
        var row = ScriptedFolder.RowAfter(previous, random.Next(2) == 0 ? Small() : ScriptedFolder.SegmentLength, random);
        Begin(StepKind.Append, _state with { Tail = row.AsTail() });
        await _folder.WriteAsync(previous, [row]);
        await StopAsync();
    }

    private async Task RunAsync()
    {
        Begin(StepKind.Start, default);
        _folder = new ScriptedFolder(path, isMember);
        if (isMember)
            await VoteAsync();
        // The next appends recycle the segments that a trim releases.
        await FillFilesAsync(4);
        await TrimAsync(isKilled: false);
        await FillFilesAsync(2);
        await TrimAsync(isKilled: true);
        await FillFilesAsync(1);
        await KillDuringAppendAsync(ScriptedFolder.SegmentLength);
        await FillFilesAsync(1);
        await AppendAsync(ScriptedFolder.SegmentLength);
        await AppendAsync(Small());
        await KillDuringAppendAsync(length: 16);
        await CleanUpAsync();
        if (isMember)
        {
            await TruncateAsync();
            await RepairAsync();
        }
        await StopAsync();
    }

    private async Task StopAsync()
    {
        Begin(StepKind.Stop, _state);
        await _folder.DisposeAsync();
    }

    // The next appends create new files, and the next checkpoint begins a new WAL.
    private async Task CleanUpAsync()
    {
        await TrimAsync(isKilled: false);
        Begin(StepKind.Cleanup, _state);
        _folder.Files.SegmentLog.DeleteSpares();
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
        await RestartAsync();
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

    // Three rows for each segment. The last frame can be longer than the room that is left.
    private async Task FillFilesAsync(int files)
    {
        for (int file = 0; file < files; file++)
        {
            await AppendAsync(Small());
            await AppendAsync(Small(), (ScriptedFolder.SegmentLength / 2) + Small());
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
            await KillDuringAsync(async () => await _folder.Files.Log.TrimAsync(Tail.Position, default));
        else
            await _folder.Files.Log.TrimAsync(Tail.Position, default);
        Assert.True(_folder.Read().Keeps(_state));
    }

    private async Task KillDuringAppendAsync(int length)
    {
        var previous = Tail;
        var rows = AddRows(length);
        Begin(StepKind.Kill, _state with { Tail = Tail });
        await KillDuringAsync(() => _folder.WriteAsync(previous, rows));

        // The flush of a new name can have failed first. A row that the start has found must not be lost later.
        _state = _state with { Tail = _folder.Read().Tail };
        _rows.RemoveAll(row => row.Position > _state.Tail.Position);
    }

    // A failed flush leaves the log as a kill does: the next start finds a write that is not durable.
    private async Task KillDuringAsync(Func<Task> write)
    {
        trace.FailFlushes();
        await Assert.ThrowsAsync<LogCorruptException>(write);
        await RestartAsync();
    }

    private async Task RestartAsync()
    {
        _folder.Files.SegmentLog.Close();
        trace.Heal();
        await _folder.DisposeAsync();
        _folder = new ScriptedFolder(path, isMember);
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
        trace.Note(JsonSerializer.Serialize(new ScriptStep(kind, _state, after) { Repairs = _repairs }));
        _state = after;
    }
}
