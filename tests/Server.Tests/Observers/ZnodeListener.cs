using Coordination.Grains;
using Coordination.Grains.Messages;

namespace Coordination.Server.Tests.Observers;

/// <summary>Receives the events of a znode.</summary>
internal sealed class ZnodeListener : IZnodeObserver
{
    public Received<ZnodeEvent> Events { get; } = new();

    /// <summary>Runs before an event counts as received.</summary>
    public Func<ZnodeEvent, Task> OnEvent { get; init; } = _ => Task.CompletedTask;

    public async Task ZnodeChangedAsync(ZnodeEvent znodeEvent)
    {
        await OnEvent(znodeEvent);
        Events.Add(znodeEvent);
    }
}
