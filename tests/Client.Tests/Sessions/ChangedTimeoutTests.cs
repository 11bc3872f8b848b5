namespace Coordination.Client.Tests.Sessions;

/// <summary>The servers of these tests grant session timeouts from 4 to 40 seconds.</summary>
public sealed class ChangedTimeoutTests(Servers servers) : ClientTest(servers)
{
    [Theory]
    [InlineData(ServerKind.Silo, 120, "from 00:02:00 to 00:00:40")]
    [InlineData(ServerKind.ZooKeeper, 120, "from 00:02:00 to 00:00:40")]
    [InlineData(ServerKind.Silo, 3, "from 00:00:03 to 00:00:04")]
    [InlineData(ServerKind.Silo, 30.0005, null)]
    public async Task Client_warns_once_if_the_server_changes_its_timeout(ServerKind kind, double seconds, string? change)
    {
        var log = new RecordedLog();
        await using var proxy = new TcpProxy(Server(kind).ClientEndPoint);
        var client = await ConnectAsync(Options($"{proxy.EndPoint}", TimeSpan.FromSeconds(seconds)) with { LoggerFactory = log });
        await using (client)
        {
            proxy.Cut();
            await Wait.UntilAsync(() => log.Messages.Count(static message => message.Contains("with a timeout of")) > 1);
        }

        var warnings = log.Warnings.Where(static warning => warning.Contains("has changed the session timeout"));
        if (change is null)
            Assert.Empty(warnings);
        else
            Assert.Contains(change, Assert.Single(warnings));
    }
}
