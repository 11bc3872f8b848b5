using System.Collections.Concurrent;
using Coordination.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Coordination.Client.Tests.Hosting;

/// <summary>Silos in the test process.</summary>
public sealed class TestSiloTests
{
    [Fact]
    public async Task Connection_string_has_the_port_of_the_arguments()
    {
        int port = FreePort.Take();
        await using var silo = await TestSilo.StartAsync(new TestSiloOptions { Arguments = ["--client-port", $"{port}"] });
        Assert.Equal($"127.0.0.1:{port}", silo.ConnectionString);
    }

    [Fact]
    public async Task Silos_run_at_the_same_time_with_data_of_their_own()
    {
        var silos = await Task.WhenAll(Enumerable.Range(0, 3).Select(static _ => TestSilo.StartAsync()));
        Assert.Equal(3, silos.Select(static silo => silo.ConnectionString).Distinct().Count());
        foreach (var silo in silos)
        {
            await using var client = await CoordinationClient.ConnectAsync(silo.ConnectionString);
            await client.CreateAsync("/jobs", "1");
        }
        foreach (var silo in silos)
        {
            Assert.True(Directory.Exists(silo.DataFolder));
            await silo.DisposeAsync();
            Assert.False(Directory.Exists(silo.DataFolder));
        }
    }

    [Fact]
    public async Task Dispose_deletes_the_folder_of_a_silo_that_has_failed()
    {
        IServiceProvider? services = null;
        var silo = await TestSilo.StartAsync(new TestSiloOptions
        {
            ConfigureLogging = logging => logging.ClearProviders().Services.AddSingleton<ILoggerProvider>(provider =>
            {
                services ??= provider;
                return NullLoggerProvider.Instance;
            }),
        });
        services!.GetRequiredService<SiloTasks>().Fail(new IOException("a task has failed"));
        await silo.DisposeAsync();
        Assert.False(Directory.Exists(silo.DataFolder));
    }

    [Fact]
    public async Task Clients_keep_their_sessions_across_a_restart()
    {
        await using var silo = await TestSilo.StartAsync();
        await using var client = await CoordinationClient.ConnectAsync(silo.ConnectionString);
        await client.CreateAsync("/worker", "7", CreateOptions.Ephemeral);
        var session = client.Session;
        await silo.StopAsync();
        await silo.RestartAsync();
        Assert.Equal("7", (await client.GetDataAsync("/worker").AsTask().WaitAsync(Wait.Timeout)).Text);
        Assert.Same(session, client.Session);
    }

    [Fact]
    public async Task Silo_keeps_the_folder_of_the_caller()
    {
        using var folder = new TemporaryDirectory();
        var options = new TestSiloOptions { DataFolder = folder.Combine("data") };
        await using (var silo = await TestSilo.StartAsync(options))
        await using (var client = await CoordinationClient.ConnectAsync(silo.ConnectionString))
            await client.CreateAsync("/jobs", "1");
        await using var next = await TestSilo.StartAsync(options);
        await using var reader = await CoordinationClient.ConnectAsync(next.ConnectionString);
        Assert.Equal("1", (await reader.GetDataAsync("/jobs")).Text);
    }

    [Fact]
    public async Task Arguments_configure_the_silo()
    {
        await using var silo = await TestSilo.StartAsync(new TestSiloOptions { Arguments = ["--tick-time", "5000"] });
        // Above the maximum with the default tick.
        var timeout = TimeSpan.FromSeconds(100);
        await using var client = await CoordinationClient.ConnectAsync(
            new CoordinationClientOptions { ConnectionString = silo.ConnectionString, SessionTimeout = timeout });
        Assert.Equal(timeout, client.Session!.Timeout);
    }

    [Theory]
    [InlineData("--tick-tim", "100")]
    [InlineData("--database", "Host=127.0.0.1")]
    public async Task Invalid_argument_prevents_the_start(string option, string value)
    {
        var options = new TestSiloOptions { Arguments = [option, value] };
        var exception = await Assert.ThrowsAsync<ArgumentException>(() => TestSilo.StartAsync(options));
        Assert.Contains(option, exception.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Log_goes_to_the_providers_of_the_test()
    {
        using var log = new LinesProvider();
        await using var silo = await TestSilo.StartAsync(new TestSiloOptions
        {
            ConfigureLogging = logging => logging.ClearProviders().AddProvider(log).AddFilter(static _ => true),
        });
        Assert.NotEmpty(log.Lines);
    }

    private sealed class LinesProvider : ILoggerProvider, ILogger
    {
        public ConcurrentQueue<string> Lines { get; } = [];

        public ILogger CreateLogger(string categoryName) => this;

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
            Lines.Enqueue(formatter(state, exception));

        public void Dispose()
        {
        }
    }
}
