using Coordination.Client.Connecting;

namespace Coordination.Client.Tests.Sessions;

public sealed class TcpConnectionTests
{
    [Fact]
    public void Write_names_the_cause_after_the_connection_has_ended()
    {
        // These two calls use only the stream.
        var connection = new TcpConnection(socket: null!, new MemoryStream());
        connection.Receive();

        Assert.Equal("the server closed the connection", Assert.Throws<IOException>(() => connection.Write([1])).Message);
    }
}
