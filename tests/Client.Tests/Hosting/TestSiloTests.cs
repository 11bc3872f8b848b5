using System.Collections.Concurrent;
using Coordination.Client.Recipes;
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
    public async Task Ended_session_loses_only_the_lead_of_its_client()
    {
        await using var silo = await TestSilo.StartAsync();
        await using var client = await CoordinationClient.ConnectAsync(silo.ConnectionString);
        await using var other = await CoordinationClient.ConnectAsync(silo.ConnectionString);
        await using var latch = new LeaderLatch(client, "/master");
        var (lead, session) = (await latch.LeadAsync(), client.Session!);
        await using var held = await new DistributedLock(other, "/lock").AcquireAsync();
        var quota = Recipes.ValueTests.QuotaJson.Default.Quota;
        await client.BeginTransaction().CheckHeld(lead).Create("/a", "1").SetData("/a", "2").CreateJson("/b", new(1, 1), quota)
            .SetJson("/b", new(2, 2), quota).CommitAsync();

        await silo.EndSessionAsync(client);

        Assert.Equal((SessionEnd.ServerSaidSo, false, true), (session.End, lead.IsHeld, held.IsHeld));
        var late = await Assert.ThrowsAsync<TransactionFailedException>(
            async () => await other.BeginTransaction().CheckHeld(lead).SetData("/a", "3").CommitAsync());
        Assert.IsType<LockLostException>(late.Reason);
        Assert.Equal("2", (await other.GetDataAsync("/a")).Text);
        await other.CreateOrSetAsync("/c", """{"Cpu":3}""");
        var (set, created) = (await other.GetJsonAsync("/b", quota), await other.GetJsonAsync("/c", quota));
        Assert.Equal((2, 1, 3, 0), (set.Value!.Cpu, set.Version, created.Value!.Cpu, created.Version));
    }

    [Fact]
    public async Task Constructed_lead_and_lock_are_held_until_they_are_lost_or_released()
    {
        using var loss = new CancellationTokenSource();
        var (lead, held) = (new Leadership("/master/a", 7, loss.Token), new LockHandle("/lock/a"));
        Assert.Equal((true, 7, "/master/a", true), (lead.IsHeld, lead.FencingToken, lead.Path, held.IsHeld));

        await loss.CancelAsync();
        await held.DisposeAsync();

        Assert.Equal((false, true, false), (lead.IsHeld, lead.LostToken.IsCancellationRequested, held.IsHeld));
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
