namespace Coordination.Server.Tests.Replicas;

public sealed class SharedRequestTests
{
    [Fact]
    public async Task Callers_during_a_request_share_the_next()
    {
        var request = new SharedRequest<int>();
        var responses = new List<TaskCompletionSource<int>>();
        Task<int> Send()
        {
            responses.Add(new TaskCompletionSource<int>());
            return responses[^1].Task;
        }

        var first = request.SendAsync(Send);
        var second = request.SendAsync(Send);
        var third = request.SendAsync(Send);

        Assert.Single(responses);
        responses[0].SetResult(1);
        Assert.Equal(1, await first);
        Assert.Equal(2, responses.Count);
        responses[1].SetResult(2);
        int[] shared = await Task.WhenAll(second, third);
        Assert.Equal([2, 2], shared);
    }

    [Fact]
    public async Task Failed_request_does_not_fail_the_next()
    {
        var request = new SharedRequest<int>();
        var response = new TaskCompletionSource<int>();
        var first = request.SendAsync(() => response.Task);
        var second = request.SendAsync(() => Task.FromResult(2));

        response.SetException(new TimeoutException());

        await Assert.ThrowsAsync<TimeoutException>(() => first);
        Assert.Equal(2, await second);
    }

    [Trait("Length", "long")]
    [Fact]
    public async Task Caller_never_gets_result_of_earlier_request()
    {
        const int callers = 4;
        const int times = 200_000;
        var request = new SharedRequest<int>();
        int lastWritten = 0;
        async Task<int> SendAsync()
        {
            int response = Volatile.Read(ref lastWritten);
            // Completes on another thread at a random time, also right after a caller has found it running.
            await Task.Run(() => Thread.SpinWait(Environment.TickCount & 31));
            return response;
        }

        await Task.WhenAll(Enumerable.Range(0, callers).Select(_ => Task.Run(async () =>
        {
            for (int i = 0; i < times; i++)
            {
                int written = Interlocked.Increment(ref lastWritten);
                int received = await request.SendAsync(SendAsync);
                Assert.True(received >= written, $"received {received} after writing {written}");
            }
        })));
    }
}
