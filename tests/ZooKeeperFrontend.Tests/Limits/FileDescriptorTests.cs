using System.Globalization;
using System.Net;
using System.Net.Sockets;
using Coordination.ZooKeeperFrontend.Tests.Wire;

namespace Coordination.ZooKeeperFrontend.Tests.Limits;

/// <summary>More connections than the process has file descriptors.</summary>
[Trait("Length", "long")]
public sealed class FileDescriptorTests
{
    private const int Limit = 400;

    [SiloTheory(Timeout = 180_000)]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Connections_above_the_descriptor_limit_are_rejected(bool fillsHttpPort)
    {
        using var directory = new TemporaryDirectory();
        int httpPort = FreePort.Take();
        await using var silo = await SiloProcess.StartAsync(new SiloOptions
        {
            Command = await WriteCommandAsync(directory),
            Arguments = ["--http-port", httpPort.ToString(CultureInfo.InvariantCulture)],
        });
        var crowded = fillsHttpPort ? new IPEndPoint(IPAddress.Loopback, httpPort) : silo.ClientEndPoint;
        using var http = new HttpClient { BaseAddress = new Uri($"http://127.0.0.1:{httpPort}"), Timeout = RunningSilo.Soon };
        await using var client = await RawZooKeeperClient.ConnectAsync(silo.ClientEndPoint);
        for (int round = 0; round < 3; round++)
        {
            var crowd = await Task.WhenAll(Enumerable.Range(0, Limit + 100).Select(_ => TryOpenAsync(crowded)));
            await silo.ExpectOutputAsync($"the process may open only {Limit} files");
            Assert.True((await client.SetDataAsync("/", [1])).IsOk);
            // Some descriptors are reserved for monitoring.
            if (!fillsHttpPort)
                Assert.Equal("ready\n", await Readiness.ReadAfterStartAsync(http));
            foreach (var connection in crowd)
                connection?.Dispose();
        }

        await using var next = await Admission.WaitAsync(silo.ClientEndPoint);
        Assert.True((await next.CreateAsync("/next", null)).IsOk);
        await next.CloseSessionAsync();
        await client.CloseSessionAsync();
        Assert.Equal(0, await silo.TerminateAsync(RunningSilo.Soon));
    }

    // Returns null if the silo has closed the connection already.
    private static async Task<WireConnection?> TryOpenAsync(IPEndPoint server)
    {
        try
        {
            return await WireConnection.OpenAsync(server);
        }
        catch (SocketException exception) when (exception.SocketErrorCode == SocketError.ConnectionReset)
        {
            return null;
        }
    }

    private static async Task<string> WriteCommandAsync(TemporaryDirectory directory)
    {
        string command = directory.Combine("silo.sh");
        var silo = SiloExecutable.StartInfo();
        string words = string.Join(' ', silo.ArgumentList.Prepend(silo.FileName).Select(static word => $"'{word}'"));
        await File.WriteAllTextAsync(command, $"#!/bin/sh\nulimit -n {Limit} && exec {words} \"$@\"\n");
        if (!OperatingSystem.IsWindows())
            File.SetUnixFileMode(command, UnixFileMode.UserRead | UnixFileMode.UserExecute);
        return command;
    }
}
