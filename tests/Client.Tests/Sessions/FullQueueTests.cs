using Coordination.Client.Requests;
using Coordination.Protocol;

namespace Coordination.Client.Tests.Sessions;

/// <summary>A cancelled request leaves the queue by itself, so that a full queue need not be searched for one.</summary>
public sealed class FullQueueTests(Servers servers) : ClientTest(servers)
{
    [Fact]
    public async Task Cancelled_request_leaves_the_queue_at_once()
    {
        await using var client = new CoordinationClient(Options($"127.0.0.1:{FreePort.Take()}") with
        {
            RequestTimeout = TimeSpan.FromHours(1),
        });
        using var cancellation = new CancellationTokenSource();
        var request = ExistsRequest.Take(string.Empty, "/watched", client.Watches, static _ => { });
        var waiting = client.SendAsync(request, cancellation.Token);
        Assert.False(client.Watches.IsUnwatched("/watched"));

        await cancellation.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(async () => await waiting);
        Assert.True(client.Watches.IsUnwatched("/watched"));
    }

    [Fact]
    public async Task Request_that_was_cancelled_in_flight_takes_no_room_after_a_lost_connection()
    {
        await using var proxy = new TcpProxy(Server(ServerKind.Silo).ClientEndPoint);
        await using var client = await ConnectAsync(Options($"{proxy.EndPoint}") with { MaxWaiting = 1 });
        await client.SyncAsync();
        proxy.SilenceAnswers();
        using var cancellation = new CancellationTokenSource();
        var cancelled = client.ExistsAsync("/", cancellation.Token);
        await cancellation.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(async () => await cancelled);
        proxy.Refuse();
        await ReachAsync(client, SessionState.Disconnected);

        var waiting = client.ExistsAsync("/").AsTask();

        var rejection = await Assert.ThrowsAsync<CoordinationException>(async () => await client.ExistsAsync("/"));
        Assert.Equal(ErrorCode.ThrottledOperation, rejection.Code);
        proxy.Restore();
        Assert.NotNull(await waiting.WaitAsync(Soon));
    }
}
