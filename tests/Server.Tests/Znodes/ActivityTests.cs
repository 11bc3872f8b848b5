using System.Text;
using Coordination.Grains;
using Coordination.Grains.Messages;
using Coordination.Server.Activity;
using Coordination.Server.Tests.Hosting;

namespace Coordination.Server.Tests.Znodes;

public sealed class ActivityTests
{
    [Fact]
    public async Task Calls_of_grains_are_counted_with_their_session()
    {
        using var folder = new TempFolder();
        await using var silo = await SiloInProcess.StartAsync(folder.Path);
        var session = await GrainSession.OpenAsync(silo.Grains, 7, new SessionOpening(10_000));
        await session.Znode("/a").CreateAsync(new ZnodeCreation(new byte[100]));
        await session.Znode("/a").GetAsync();
        await Assert.ThrowsAsync<ZnodeException>(() => silo.Znode("/b").GetAsync());
        Assert.Equal(
            [(7, "/a", new Usage(1, 102, 0, 0)), (7, "/a", new Usage(1, 102, 0, 0)), (0L, "/b", new Usage(1, 2, 0, 1))],
            silo.Activity.Read().Samples
                .Select(static one => (one.Caller.SessionId, Encoding.UTF8.GetString(one.Znode.Path!), one.Usage)));
    }
}
