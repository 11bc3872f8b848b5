using System.Runtime.CompilerServices;
using Coordination.Grains;
using Coordination.Grains.Messages;

namespace Coordination.Client.Tests.ThroughGrains;

/// <summary>The entries that the observers of a <see cref="GrainSession"/> have in the Orleans client.</summary>
[Collection(ServersCollection.Name)]
public sealed class ObserverReferenceTests(Servers servers)
{
    [Fact]
    public async Task Entry_is_deleted_with_its_observer()
    {
        var grains = servers.Silo.Grains;
        var session = await GrainSession.OpenAsync(grains, Random.Shared.NextInt64(1, long.MaxValue), new SessionOpening(40_000));
        var kept = new Observer();
        var (ofKept, ofCollected) = (session.ReferenceTo(kept), ReferenceToNew(session));

        GC.Collect();
        GC.WaitForPendingFinalizers();

        // Orleans rejects the deletion of an entry that it does not have.
        Assert.Throws<ArgumentException>(() => grains.DeleteObjectReference<IZnodeObserver>(ofCollected));
        grains.DeleteObjectReference<IZnodeObserver>(ofKept);
        GC.KeepAlive(kept);
        await session.CloseAsync();
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private static IZnodeObserver ReferenceToNew(GrainSession session) => session.ReferenceTo(new Observer());

    private sealed class Observer : IZnodeObserver
    {
        public Task ZnodeChangedAsync(ZnodeEvent znodeEvent) => Task.CompletedTask;
    }
}
