using System.Net;
using Coordination.Grains;
using Coordination.Grains.Messages;

namespace Coordination.Client.Tests.ThroughGrains;

/// <summary>An Orleans client that ends without unsubscribing.</summary>
public sealed class LostSubscriberTests
{
    [Fact]
    [Trait("Length", "long")]
    public async Task Silo_logs_one_warning()
    {
        var gateway = new IPEndPoint(IPAddress.Loopback, FreePort.Take());
        await using var silo = await Servers.StartAsync(ServerKind.Silo, null, "--gateway-port", $"{gateway.Port}");
        await using var writer = await CoordinationClient.ConnectAsync(silo.HostAndPort);
        string[] paths = ["/a", "/b", "/c"];
        await using (var orleans = await OrleansClient.ConnectAsync(gateway))
        {
            var observer = new Observer();
            var reference = orleans.Grains.CreateObjectReference<IZnodeObserver>(observer);
            foreach (string path in paths)
                await orleans.Grains.GetGrain<IZnodeGrain>(path).SubscribeAsync(reference);
            GC.KeepAlive(observer);
        }

        foreach (string path in paths)
            await writer.CreateAsync(path);

        await silo.ExpectOutputAsync("does not respond");
        // The calls of the other subscriptions fail at the same time, and the stop writes their messages.
        await silo.TerminateAsync(Wait.Timeout);
        var lines = silo.Output.Split('\n').Where(static line => line.Contains(" warn: ") || line.Contains(" fail: "));
        Assert.Single(lines, static line => line.Contains("sys.client/") || line.Contains("does not respond"));
    }

    private sealed class Observer : IZnodeObserver
    {
        public Task ZnodeChangedAsync(ZnodeEvent znodeEvent) => Task.CompletedTask;
    }
}
