using Coordination.Engine.Checkpoint;
using Coordination.Protocol;
using Coordination.Server.Backups;
using Coordination.Storage;
using Coordination.ZooKeeperFrontend.Connections;
using Microsoft.Extensions.Logging.Abstractions;
using ErrorCode = Coordination.Protocol.ErrorCode;

namespace Coordination.ZooKeeperFrontend.Tests.Extensions;

/// <summary>The limits of backups that clients read.</summary>
public sealed class ConnectionBackupTests
{
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(30);

    private readonly EndlessStore _store = new();
    private readonly JuteBuffer _response = new();

    private int ChunkLength => _response.Length - sizeof(int) - 1;

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Backup_ends_when_the_client_is_too_slow(bool isIdle)
    {
        var limit = TimeSpan.FromMilliseconds(200);
        var backup = new ConnectionTransfer(isIdle ? Create(idleTimeout: limit) : Create(maxDuration: limit), remote: null);
        int chunk = 0;
        var error = ErrorCode.Ok;
        await Wait.UntilAsync(
            async () =>
            {
                if (isIdle && chunk > 0)
                    await Task.Delay(2 * limit);
                return (error = await ReadAsync(backup, chunk++)) != ErrorCode.Ok;
            },
            "the backup ends");
        Assert.Equal(ErrorCode.RequestTimeout, error);
        await _store.Ended.Task.WaitAsync(s_timeout);
        Assert.Equal(ErrorCode.HistoryLost, await ReadAsync(backup, chunk));
    }

    [Fact]
    public async Task Third_backup_is_rejected_until_one_ends()
    {
        var backups = Create();
        ConnectionTransfer[] connections = [.. Enumerable.Range(0, 3).Select(_ => new ConnectionTransfer(backups, remote: null))];
        Assert.Equal(ErrorCode.Ok, await ReadAsync(connections[0], 0));
        Assert.Equal(ErrorCode.Ok, await ReadAsync(connections[1], 0));
        Assert.Equal(ErrorCode.LimitExceeded, await ReadAsync(connections[2], 0));
        connections[0].End();
        await _store.Ended.Task.WaitAsync(s_timeout);
        await Wait.UntilAsync(async () => await ReadAsync(connections[2], 0) == ErrorCode.Ok);
        connections[1].End();
        connections[2].End();
    }

    [Fact]
    public async Task Client_gets_short_chunks_while_the_source_is_slow()
    {
        var time = new ManualTimeProvider();
        var resumed = new TaskCompletionSource();
        _store.Pause = resumed.Task;
        var backup = new ConnectionTransfer(Create(time: time), remote: null);
        var wait = TimeSpan.FromMilliseconds(100);
        for (int chunk = 0; chunk < 3; chunk++)
        {
            var read = ReadAsync(backup, chunk);
            Assert.True(time.IsAnySetTo(wait));
            Assert.False(read.IsCompleted);
            time.Advance(wait);
            Assert.Equal(ErrorCode.Ok, await read.WaitAsync(s_timeout));
            Assert.InRange(ChunkLength, 0, 999);
        }
        resumed.SetResult();
        for (int chunk = 3; chunk < 7; chunk++)
        {
            Assert.Equal(ErrorCode.Ok, await ReadAsync(backup, chunk).WaitAsync(s_timeout));
            Assert.Equal(64 << 10, ChunkLength);
        }
        backup.End();
    }

    private ClientBackups Create(TimeSpan? idleTimeout = null, TimeSpan? maxDuration = null, TimeProvider? time = null) =>
        new(new BackupProducer(_store, _store, TimeProvider.System), new FrontendLog(NullLoggerFactory.Instance))
        {
            IdleTimeout = idleTimeout ?? s_timeout,
            MaxDuration = maxDuration ?? s_timeout,
            Time = time ?? TimeProvider.System,
        };

    private async Task<ErrorCode> ReadAsync(ConnectionTransfer backup, int chunk)
    {
        _response.Clear();
        var error = await backup.ReadAsync(chunk, default);
        if (error == ErrorCode.Ok)
            backup.WriteRecord(_response);
        return error;
    }

    /// <summary>An empty log, and a checkpoint without end.</summary>
    private sealed class EndlessStore : ILogSource, ICheckpointSource
    {
        public TaskCompletionSource Ended { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        /// <summary>The pause before the first znode.</summary>
        public Task Pause { get; set; } = Task.CompletedTask;

        public ValueTask<LogTail> ReadTailAsync(CancellationToken cancellationToken) => default;

        public IAsyncEnumerable<LogRow> ReadAsync(LogTail after, CancellationToken cancellationToken) => AsyncEnumerable.Empty<LogRow>();

        public ValueTask<CheckpointState> ReadStateAsync(CancellationToken cancellationToken) => default;

        public ValueTask<CheckpointState> LoadAsync(ICheckpointReceiver receiver, CancellationToken cancellationToken)
        {
            var znode = new ZnodeChange { Path = "/a"u8.ToArray(), DataSet = true, Data = new byte[1000] };
            try
            {
                receiver.Begin(default);
                Pause.Wait(cancellationToken);
                while (true)
                    receiver.Znode(znode.ToRecord());
            }
            finally
            {
                Ended.TrySetResult();
            }
        }
    }
}
