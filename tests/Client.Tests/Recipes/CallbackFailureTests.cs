using Coordination.Client.Recipes;
using Coordination.Grains;
using ErrorCode = Coordination.Protocol.ErrorCode;

namespace Coordination.Client.Tests.Recipes;

/// <summary>Exceptions of the application's code in the loops of recipes.</summary>
public sealed class CallbackFailureTests(Servers servers) : ClientTest(servers)
{
    private readonly string _path = NewPath();
    private readonly RecordedLog _log = new();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Leader_logs_transient_failures_and_ends_at_a_permanent_one(bool isTyped)
    {
        await using var client = await ConnectAsync();
        var permanent = ErrorOf(ErrorCode.NoNode, "/plan");
        var terms = new Queue<Func<Leadership, Task>>(
        [
            _ => throw ErrorOf(ErrorCode.SessionExpired, "/plan"),
            _ => throw ErrorOf(ErrorCode.ConnectionLoss, "/plan"),
            lead => throw ErrorOf(ErrorCode.NoNode, lead.Path),
            _ => throw new TaskCanceledException("an HTTP request has timed out"),
            async lead =>
            {
                await client.DeleteAsync(lead.Path);
                await Wait.UntilAsync(() => !lead.IsHeld);
                throw new IOException("the database has rejected the fencing token");
            },
            _ => throw permanent,
        ]);
        var leading = new LeaderSelector(client, _path).LeadRepeatedlyAsync((lead, _) => terms.Dequeue()(lead), default);
        Assert.Same(permanent, await Record.ExceptionAsync(() => Wait.ForAsync(leading)));
        Assert.Equal(5, _log.Warnings.Count(static warning => warning.Contains("candidate again")));

        Exception ErrorOf(ErrorCode code, string path) =>
            isTyped ? new ZnodeException(code, path) : new CoordinationException(code, "multi", path);
    }

    [Fact]
    public async Task Cache_logs_a_failed_handler_and_calls_the_next()
    {
        await using var client = await ConnectAsync();
        await using var cache = await ZnodeCache.StartAsync(client, _path, CacheScope.Node, static _ => throw new IOException());
        bool isCalled = false;
        cache.Changed += _ => isCalled = true;
        await client.CreateAsync(_path);
        await Wait.UntilAsync(() => isCalled);
        Assert.Contains(_path, Assert.Single(_log.Warnings));
    }

    [Fact]
    public async Task Partition_without_a_logger_reports_to_that_of_the_client()
    {
        await using var client = await ConnectAsync();
        var group = new PartitionGroup(client, _path, 1);
        await using var running = new Running(stop => group.RunAsync(static (_, _) => throw new IOException(), stop));
        await Wait.UntilAsync(() => _log.Warnings.Any(static warning => warning.Contains("partition 0 failed")));
    }

    private Task<CoordinationClient> ConnectAsync() => ConnectAsync(Options(ServerKind.Silo) with { LoggerFactory = _log });
}
