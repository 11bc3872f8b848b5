using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using Coordination.Silo;
using Coordination.Silo.Options;
using Microsoft.Extensions.DependencyInjection;
using Orleans;
using Orleans.Runtime;

namespace Coordination.Gateway.Tests.Options;

/// <summary>The server of an ensemble starts its next silo in the same process, on the same ports.</summary>
public sealed class PortReleaseTests
{
    [Theory]
    [InlineData(ServiceLifecycleStage.First)]
    [InlineData(ServiceLifecycleStage.RuntimeGrainServices)]
    [InlineData(ServiceLifecycleStage.Last)]
    public async Task Ports_are_free_after_an_incomplete_start_of_Orleans(int stage)
    {
        using var folder = new TemporaryDirectory();
        string[] arguments =
        [
            "--data-dir", folder.Path, "--client-port", $"{FreePort.Take()}", "--http-port", $"{FreePort.Take()}",
            "--silo-port", $"{FreePort.Take()}", "--gateway-port", $"{FreePort.Take()}",
        ];
        var values = OptionSources.Read(arguments, new Dictionary<string, string>(), []).Configuration;
        var options = SiloOptionsReader.Read(values);
        await using var store = await SiloStore.OpenAsync(options, default);

        await Assert.ThrowsAsync<NotSupportedException>(() => SiloHost.RunAsync(
            options, values, store, default,
            builder => builder.Services.AddSingleton<ILifecycleParticipant<ISiloLifecycle>>(new FailingStage(stage))));

        Assert.Null(Record.Exception(() => ListenEndpoints.ExpectFree(options)));
    }

    [Fact]
    public void Port_is_free_while_a_child_process_has_a_copy_of_its_socket()
    {
        // Only Linux can shut down a socket that listens.
        if (!OperatingSystem.IsLinux())
            return;
        var endPoint = new IPEndPoint(IPAddress.Loopback, FreePort.Take());
        using var socket = ServerSocket.BoundTo(endPoint);
        socket.Listen();
        using var copy = new SafeSocketHandle(Duplicate((int)socket.Handle), ownsHandle: true);
        Assert.False(copy.IsInvalid);
        Assert.Throws<SocketException>(() => ServerSocket.BoundTo(endPoint));

        socket.Dispose();

        Assert.Null(Record.Exception(() => ServerSocket.BoundTo(endPoint).Dispose()));
    }

    [DllImport("libc", EntryPoint = "dup")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int Duplicate(int descriptor);

    private sealed class FailingStage(int stage) : ILifecycleParticipant<ISiloLifecycle>
    {
        public void Participate(ISiloLifecycle lifecycle) =>
            lifecycle.Subscribe<FailingStage>(stage, static _ => Task.FromException(new NotSupportedException()));
    }
}
