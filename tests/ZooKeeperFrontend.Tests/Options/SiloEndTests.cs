using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using Coordination.Hosting;
using Coordination.Hosting.Modes;
using Coordination.Hosting.Options;
using Coordination.Hosting.Ports;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Orleans;
using Orleans.Runtime;

namespace Coordination.ZooKeeperFrontend.Tests.Options;

/// <summary>A silo leaves no ports and no running parts behind: the server of an ensemble starts the next one in the same
/// process.</summary>
public sealed class SiloEndTests
{
    [Theory]
    [InlineData(ServiceLifecycleStage.First, false)]
    [InlineData(ServiceLifecycleStage.RuntimeGrainServices, true)]
    [InlineData(ServiceLifecycleStage.Last, true)]
    public async Task Incomplete_start_stops_Orleans_and_frees_its_ports(int stage, bool startsServices)
    {
        using var folder = new TemporaryDirectory();
        var options = SiloOptionsReader.Read(WithFreePorts(folder));
        var failing = new FailingStage(stage);

        await Assert.ThrowsAsync<OptionException>(() => RunAsync(options, failing));

        Assert.Null(Record.Exception(() => ListenEndpoints.ExpectFree(options)));
        Assert.Equal(startsServices, failing.HasStartedServices);
        Assert.Equal(startsServices, failing.HasStoppedServices);
    }

    [Fact(Timeout = 120_000)]
    [Trait("Length", "long")]
    public async Task Failed_start_ends_although_Orleans_does_not_stop()
    {
        using var folder = new TemporaryDirectory();
        var options = SiloOptionsReader.Read(WithFreePorts(folder));
        var failing = new FailingStage(ServiceLifecycleStage.Last, stop: new TaskCompletionSource().Task);

        await Assert.ThrowsAsync<OptionException>(() => RunAsync(options, failing));

        Assert.True(failing.HasStoppedServices);
    }

    [Fact(Timeout = 120_000)]
    [Trait("Length", "long")]
    public async Task Stop_ends_although_a_stage_hangs()
    {
        using var folder = new TemporaryDirectory();
        var hanging = new HangingService();
        var setup = new SiloSetup(SiloOptionsReader.Read(WithFreePorts(folder)))
        {
            ConfigureServices = services => services.AddSingleton(_ => hanging),
        };
        var silo = await Hosting.RunningSilo.StartAsync(setup, SiloMode.Select, default);
        silo.Services.GetRequiredService<HangingService>();

        await silo.DisposeAsync();

        Assert.True(hanging.IsDisposing);
    }

    // A process with little CPU time needs many seconds to create the services of Orleans, which cannot be cancelled.
    [Fact(Timeout = 120_000)]
    [Trait("Length", "long")]
    public async Task Stop_frees_the_folder_and_the_ports_although_Orleans_hangs()
    {
        using var folder = new TemporaryDirectory();
        var setup = new SiloSetup(SiloOptionsReader.Read(WithFreePorts(folder)));
        using var stop = new CancellationTokenSource();
        var released = new TaskCompletionSource();
        void Hang(IServiceCollection services)
        {
            _ = stop.CancelAsync();
            released.Task.Wait();
        }

        await SiloLifecycle.RunAsync(SiloMode.Select(setup with { ConfigureOrleans = Hang }), stop.Token);

        Assert.Null(Record.Exception(() => ListenEndpoints.ExpectFree(setup.Options)));
        await using var next = await Hosting.RunningSilo.StartAsync(setup, SiloMode.Select, default);
        released.SetResult();
    }

    [Fact]
    public void Closed_ports_are_not_opened_again()
    {
        using var folder = new TemporaryDirectory();
        var options = SiloOptionsReader.Read(WithFreePorts(folder));
        var endpoints = ListenEndpoints.Open(options);
        endpoints.Dispose();

        Assert.Throws<ObjectDisposedException>(
            () => endpoints.Take(new IPEndPoint(options[KnownOptions.SiloAddress], options.SiloPort)));
    }

    [Fact]
    public async Task Failed_task_stops_the_silo_and_frees_its_ports()
    {
        using var folder = new TemporaryDirectory();
        var options = SiloOptionsReader.Read(WithFreePorts(folder));
        var setup = new SiloSetup(options)
        {
            Started = static services => services.GetRequiredService<SiloTasks>().Run(static _ => Task.CompletedTask),
        };

        await Assert.ThrowsAsync<SiloFailedException>(() => SiloLifecycle.RunAsync(SiloMode.Select(setup), default));

        Assert.Null(Record.Exception(() => ListenEndpoints.ExpectFree(options)));
    }

    [Fact]
    public async Task Ports_that_were_taken_at_the_same_time_are_freed()
    {
        using var folder = new TemporaryDirectory();
        var options = SiloOptionsReader.Read(WithFreePorts(folder));
        for (int round = 0; round < 500; round++)
        {
            using (var endpoints = ListenEndpoints.Open(options))
            {
                int missing = 2;
                void Take(int port)
                {
                    var endPoint = new IPEndPoint(options[KnownOptions.SiloAddress], port);
                    Interlocked.Decrement(ref missing);
                    // Waking a thread takes longer than the call.
                    for (int spin = 0; spin < 1_000_000 && Volatile.Read(ref missing) > 0; spin++)
                        continue;
                    endpoints.Take(endPoint);
                }
                await Task.WhenAll(Task.Run(() => Take(options.SiloPort)), Task.Run(() => Take(options.GatewayPort)));
            }
            Assert.Null(Record.Exception(() => ListenEndpoints.ExpectFree(options)));
        }
    }

    [LinuxFact]
    public void Port_is_free_while_a_child_process_has_a_copy_of_its_socket()
    {
        var endPoint = new IPEndPoint(IPAddress.Loopback, FreePort.Take());
        using var socket = ServerSocket.BoundTo(endPoint);
        socket.Listen();
        using var copy = new SafeSocketHandle(Duplicate((int)socket.Handle), ownsHandle: true);
        Assert.False(copy.IsInvalid);
        Assert.Throws<SocketException>(() => ServerSocket.BoundTo(endPoint));

        socket.Dispose();

        Assert.Null(Record.Exception(() => ServerSocket.BoundTo(endPoint).Dispose()));
    }

    private static Task RunAsync(Hosting.Options.SiloOptions options, ILifecycleParticipant<ISiloLifecycle> participant) =>
        SiloLifecycle.RunAsync(
            new StandaloneMode(new SiloSetup(options) { ConfigureOrleans = services => services.AddSingleton(participant) }),
            default);

    private static IConfiguration WithFreePorts(TemporaryDirectory folder)
    {
        string[] arguments =
        [
            "--data-dir", folder.Path, "--client-port", $"{FreePort.Take()}", "--http-port", $"{FreePort.Take()}",
            "--silo-port", $"{FreePort.Take()}", "--gateway-port", $"{FreePort.Take()}",
        ];
        return OptionSources.Read(arguments, new Dictionary<string, string>(), []).Configuration;
    }

    [DllImport("libc", EntryPoint = "dup")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int Duplicate(int descriptor);

    private sealed class HangingService : IAsyncDisposable
    {
        public bool IsDisposing { get; private set; }

        public ValueTask DisposeAsync()
        {
            IsDisposing = true;
            return new ValueTask(new TaskCompletionSource().Task);
        }
    }

    private sealed class FailingStage(int stage, Task? stop = null) : ILifecycleParticipant<ISiloLifecycle>
    {
        public bool HasStartedServices { get; private set; }

        public bool HasStoppedServices { get; private set; }

        public void Participate(ISiloLifecycle lifecycle)
        {
            lifecycle.Subscribe<FailingStage>(
                ServiceLifecycleStage.RuntimeServices,
                _ => Task.FromResult(HasStartedServices = true),
                _ =>
                {
                    HasStoppedServices = true;
                    return stop ?? Task.CompletedTask;
                });
            lifecycle.Subscribe<FailingStage>(stage, static _ => Task.FromException(new OptionException("invalid")));
        }
    }
}
