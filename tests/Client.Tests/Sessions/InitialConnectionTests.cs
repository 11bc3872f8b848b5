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
        var options = Options($"{_first},{_second}") with { InitialConnectTimeout = TimeSpan.FromMilliseconds(300) };
        var failure = await Assert.ThrowsAsync<ConnectionLossException>(() => CoordinationClient.ConnectAsync(options).WaitAsync(Soon));
        Assert.Equal(RequestOutcome.NotSent, failure.Outcome);
        Assert.Contains($"{_first}: Connection refused", failure.Message);
        Assert.Contains($"{_second}: Connection refused", failure.Message);

        using var cancellation = new CancellationTokenSource(TimeSpan.FromMilliseconds(300));
        var cancelled = await Assert.ThrowsAnyAsync<OperationCanceledException>(
            () => CoordinationClient.ConnectAsync(Options(_first), cancellation.Token).WaitAsync(Soon));
        Assert.Contains($"{_first}: Connection refused", cancelled.Message);
        Assert.Equal(cancellation.Token, cancelled.CancellationToken);

        await using var client = new CoordinationClient(Options(_first) with { RequestTimeout = TimeSpan.FromMilliseconds(100) });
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

    [Fact]
    public async Task Connection_failure_is_logged_once()
    {
        var log = new RecordedLog();
        await using var client = new CoordinationClient(Options($"{_first},{_second}") with { LoggerFactory = log });
        await EventuallyAsync("the client keeps trying", () => log.Messages.Count(message => message.Contains(_first, StringComparison.Ordinal)) > 5);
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
