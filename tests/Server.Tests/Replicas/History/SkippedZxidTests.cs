using Coordination.Engine;
using Coordination.Server.History;
using Coordination.Storage;

namespace Coordination.Server.Tests.Replicas.History;

public sealed class SkippedZxidTests : PastAccessTest
{
    [Fact]
    public async Task Replay_rejects_only_the_zxids_between_two_epochs()
    {
        await WriteAsync(Super, Create("/first", "", Open), Create("/second", "", Open));
        long end = Silo.Replica.LastZxid;
        await RestartAsync();
        await WriteAsync(Super, Create("/third", "", Open));
        long start = Zxid.FirstOf(Zxid.EpochOf(end) + 1);
        using var history = new UpdateHistory(Silo.Log, Silo.Replica);

        foreach (long known in (long[])[0, 1, end - 2, end - 1, end, start - 1, start, start + 1])
        {
            Assert.True(await history.ReachesBackAsync(known, default), $"0x{known:x}");
            await ReplayAsync(known);
        }
        foreach (long skipped in (long[])[end + 1, start - 2])
        {
            Assert.False(await history.ReachesBackAsync(skipped, default), $"0x{skipped:x}");
            await Assert.ThrowsAsync<LogHistoryChangedException>(() => ReplayAsync(skipped));
        }

        async Task ReplayAsync(long after)
        {
            using var lease = Room.Open("reader");
            var scope = new PastScope(Writes.Utf8("/"), IsRecursive: true, Super);
            await history.ReadAsync(scope, after, Silo.Replica.LastZxid, lease, default).CountAsync();
        }
    }
}
