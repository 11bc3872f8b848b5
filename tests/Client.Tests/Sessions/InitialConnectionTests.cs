namespace Coordination.Client.Tests.Sessions;

/// <summary>A client without a server waits, and reports why.</summary>
public sealed class InitialConnectionTests(Servers servers) : ClientTest(servers)
{
    private readonly string _first = $"127.0.0.1:{FreePort.Take()}";
    private readonly string _second = $"127.0.0.1:{FreePort.Take()}";

    [Trait("Length", "long")]
    [Fact]
    public async Task Wait_ends_after_timeout_and_names_each_server()
    {
        var time = new ManualTimeProvider();
        var log = new RecordedLog();
        var timeout = TimeSpan.FromMinutes(1);
        var connecting = CoordinationClient.ConnectAsync(
            Options($"{_first},{_second}") with { InitialConnectTimeout = timeout, TimeProvider = time, LoggerFactory = log });
        await Wait.UntilAsync(
            () =>
            {
                // Ends the delay between two attempts.
                time.Advance(TimeSpan.FromMilliseconds(10));
                return log.Warnings.Count > 0;
            });
        Assert.False(connecting.IsCompleted);
        time.Advance(timeout);
        var failure = await Assert.ThrowsAsync<ConnectionLossException>(() => connecting.WaitAsync(Soon));
        Assert.Equal(RequestOutcome.NotSent, failure.Outcome);
        Assert.Contains($"{_first}: Connection refused", failure.Message);
        Assert.Contains($"{_second}: Connection refused", failure.Message);

        using var cancellation = new CancellationTokenSource();
        log = new RecordedLog();
        connecting = CoordinationClient.ConnectAsync(Options(_first) with { LoggerFactory = log }, cancellation.Token);
        await Wait.UntilAsync(() => log.Warnings.Count > 0);
        await cancellation.CancelAsync();
        var cancelled = await Assert.ThrowsAnyAsync<OperationCanceledException>(() => connecting.WaitAsync(Soon));
        Assert.Contains($"{_first}: Connection refused", cancelled.Message);
        Assert.Equal(cancellation.Token, cancelled.CancellationToken);

        await using var client = new CoordinationClient(Options(_first) with { RequestTimeout = TimeSpan.FromMilliseconds(100) });
        await Wait.UntilAsync(() => client.ConnectFailure is not null);
        var request = await Assert.ThrowsAsync<ConnectionLossException>(() => client.ExistsAsync("/").AsTask().WaitAsync(Soon));
        Assert.Contains($"{_first}: Connection refused", request.Message);
        Assert.Equal($"{_first}: Connection refused", client.ConnectFailure);
    }

    [Fact]
    public async Task Dispose_ends_wait_for_session()
    {
        var client = new CoordinationClient(Options(_first));
        var connecting = client.ConnectedAsync();
        await client.DisposeAsync().AsTask().WaitAsync(Soon);
        await Assert.ThrowsAsync<ObjectDisposedException>(() => connecting.WaitAsync(Soon));
    }

    // Windows has another text for the error.
    [LinuxFact]
    public async Task Connection_failure_is_logged_once()
    {
        var log = new RecordedLog();
        await using var client = new CoordinationClient(Options($"{_first},{_second}") with { LoggerFactory = log });
        await Wait.UntilAsync(
            () => log.Messages.Count(message => message.Contains(_first, StringComparison.Ordinal)) > 5, "the client keeps trying");
        string warning = Assert.Single(log.Warnings);
        Assert.Contains($"{_first}: Connection refused", warning);
        Assert.Contains($"{_second}: Connection refused", warning);
    }

    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    public async Task Dispose_logs_no_warning(ServerKind kind)
    {
        var log = new RecordedLog();
        var client = await ConnectAsync(Options(kind) with { LoggerFactory = log });
        Assert.Null(client.ConnectFailure);
        await client.DisposeAsync();
        Assert.Contains(log.Messages, static message => message.StartsWith("Closed session 0x", StringComparison.Ordinal));
        Assert.Empty(log.Warnings);
    }
}
