using Coordination.Grains.Connections;

namespace Coordination.Server.Tests.Connections;

/// <summary>A server whose connections the test reads and writes.</summary>
internal sealed class TestConnectionServer : IConnectionServer
{
    public const int MaxUnread = 100_000;

    public List<ConnectionPipe> Opened { get; } = [];

    public ConnectionPipe Open(Guid connection)
    {
        var pipe = new ConnectionPipe(MaxUnread);
        lock (Opened)
            Opened.Add(pipe);
        return pipe;
    }
}
