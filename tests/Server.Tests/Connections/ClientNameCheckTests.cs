using System.Buffers;
using System.Buffers.Binary;
using System.IO.Pipelines;
using System.Net;
using System.Net.Sockets;
using System.Text;
using Coordination.Grains.GatewayPort;
using Coordination.Server.Tests.Hosting;
using Microsoft.AspNetCore.Connections;

namespace Coordination.Server.Tests.Connections;

/// <summary>An Orleans client with the name of the client inside a silo would receive responses that are for the silo.</summary>
public sealed class ClientNameCheckTests
{
    [Theory]
    [InlineData("sys.client/0123abcd dev", "dev", true)]
    [InlineData("sys.client/hosted-127.0.0.1 dev", "dev", false)]
    [InlineData("sys.client/0123abcd hosted-here", "hosted-here", true)]
    [InlineData("sys.client/hosted-127.0.0.1 hosted-here", "hosted-here", false)]
    public async Task Client_is_passed_on_unless_it_has_the_name_of_a_silo(string introduction, string cluster, bool isPassedOn)
    {
        var received = new Pipe();
        var connection = new DefaultConnectionContext("1", new Transport(received.Reader), application: null!);
        byte[] frame = Frame(introduction);
        // In two parts: the check waits for the whole introduction.
        await received.Writer.WriteAsync(frame.AsMemory(0, 9));
        byte[]? passedOn = null;
        var checking = ClientNameCheck.CheckAsync(connection, cluster, async next =>
            passedOn = (await next.Transport.Input.ReadAsync()).Buffer.ToArray());
        await received.Writer.WriteAsync(frame.AsMemory(9));
        await Wait.ForAsync(checking);
        Assert.Equal(isPassedOn ? frame : null, passedOn);
    }

    [Fact]
    public async Task Gateway_port_rejects_client_with_name_of_silo()
    {
        using var folder = new TempFolder();
        await using var silo = await SiloInProcess.StartAsync(folder.Path);
        using var client = new TcpClient();
        await client.ConnectAsync(IPAddress.Loopback, silo.GatewayPort);
        await client.GetStream().WriteAsync(Frame("sys.client/hosted-127.0.0.1 dev"));
        Assert.Equal(0, await Wait.ForAsync(client.GetStream().ReadAsync(new byte[1]).AsTask()));
    }

    private static byte[] Frame(string introduction)
    {
        byte[] content = Encoding.UTF8.GetBytes(introduction);
        byte[] frame = new byte[sizeof(int) + content.Length];
        BinaryPrimitives.WriteInt32LittleEndian(frame, content.Length);
        content.CopyTo(frame, sizeof(int));
        return frame;
    }

    private sealed class Transport(PipeReader input) : IDuplexPipe
    {
        public PipeReader Input => input;

        public PipeWriter Output { get; } = new Pipe().Writer;
    }
}
