using System.Globalization;
using Coordination.Client;
using Coordination.Hosting;
using Coordination.Hosting.Modes;
using Coordination.Hosting.Options;
using Coordination.Hosting.Ports;
using Microsoft.Extensions.Logging;

namespace Coordination.Testing;

/// <summary>A ZooKeeper-compatible server in this process, for tests. It listens on two free ports of 127.0.0.1.</summary>
/// <remarks>Any number of them can run at the same time.</remarks>
public sealed class TestSilo : IAsyncDisposable
{
    private const int MaxStarts = 10;

    private readonly TestSiloOptions _options;
    private int _port;
    private readonly int _gatewayPort;
    private readonly bool _ownsFolder;
    private RunningSilo? _running;
    private string? _gateway;

    private TestSilo(TestSiloOptions options, int port)
    {
        _options = options;
        _port = port;
        _gatewayPort = FreePort.Find(except: port);
        _ownsFolder = options.DataFolder is null;
        DataFolder = options.DataFolder ?? Directory.CreateTempSubdirectory("coordination-").FullName;
    }

    /// <summary>The connection string for clients, such as <c>127.0.0.1:21810</c>. It stays the same after a restart.</summary>
    public string ConnectionString => string.Create(CultureInfo.InvariantCulture, $"127.0.0.1:{_port}");

    /// <summary>The connection string for <c>AddCoordinationOrleansClient</c>, such as <c>127.0.0.1:21811</c>. It stays the same
    /// after a restart.</summary>
    /// <exception cref="InvalidOperationException">The arguments have closed the gateway.</exception>
    public string GatewayConnectionString =>
        _gateway ?? throw new InvalidOperationException("the silo has no gateway, because its arguments set --gateway-port to 0");

    /// <summary>The folder with the data.</summary>
    public string DataFolder { get; }

    /// <summary>Starts a silo, and waits until it serves clients.</summary>
    /// <param name="options">The options; null for a silo with default options and an empty, temporary folder.</param>
    /// <param name="cancellationToken">Cancels the start.</param>
    /// <exception cref="ArgumentException">An argument for the silo is invalid, or a port in the arguments is in use.</exception>
    public static async Task<TestSilo> StartAsync(TestSiloOptions? options = null, CancellationToken cancellationToken = default)
    {
        for (int start = 1; ; start++)
        {
            var silo = new TestSilo(options ?? new TestSiloOptions(), FreePort.Find());
            try
            {
                await silo.RestartAsync(cancellationToken).ConfigureAwait(false);
                return silo;
            }
            catch (Exception) when (start < MaxStarts && !(FreePort.IsFree(silo._port) && FreePort.IsFree(silo._gatewayPort)))
            {
                // Another program has taken the port in the meantime.
                await silo.DisposeAsync().ConfigureAwait(false);
            }
            catch
            {
                await silo.DisposeAsync().ConfigureAwait(false);
                throw;
            }
        }
    }

    /// <summary>Stops the silo if it runs, and starts it with the same ports and data.</summary>
    /// <remarks>Clients reconnect, and continue their sessions.</remarks>
    /// <param name="cancellationToken">Cancels the start.</param>
    public async Task RestartAsync(CancellationToken cancellationToken = default)
    {
        await StopAsync().ConfigureAwait(false);
        string[] arguments =
        [
            "--client-port", _port.ToString(CultureInfo.InvariantCulture), "--data-dir", DataFolder, "--http-port", "0",
            "--gateway-port", _gatewayPort.ToString(CultureInfo.InvariantCulture), .. _options.Arguments,
        ];
        try
        {
            var setup = SetupOf(arguments);
            // The arguments can name another port.
            if (setup.Options.ClientEndPoint.Port is not 0 and int port)
                _port = port;
            int gateway = setup.Options.GatewayPort;
            _gateway = gateway == 0 ? null : string.Create(CultureInfo.InvariantCulture, $"127.0.0.1:{gateway}");
            _running = await RunningSilo.StartAsync(setup, static setup => new StandaloneMode(setup), cancellationToken)
                .ConfigureAwait(false);
        }
        catch (OptionException exception)
        {
            throw new ArgumentException(exception.Message, exception);
        }
    }

    /// <summary>Ends the session of one client as if it had expired, and waits until the client has noticed that.</summary>
    /// <remarks>The client loses its locks, leaderships and ephemeral znodes, and opens a new session.</remarks>
    /// <param name="client">A client of this silo, over TCP or through Orleans.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <exception cref="InvalidOperationException">The silo is stopped.</exception>
    /// <exception cref="TimeoutException">The session has continued, so it is not one of this silo.</exception>
    public async Task EndSessionAsync(ICoordinationClient client, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(client);
        var running = _running ?? throw new InvalidOperationException("the silo is stopped, so it cannot end a session");
        var session = await client.ConnectedAsync(cancellationToken).ConfigureAwait(false);
        await running.EndSessionAsync(session.Id, cancellationToken).ConfigureAwait(false);
        var ended = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using var registration = session.Ended.Register(ended.SetResult);
        await ended.Task.WaitAsync(2 * session.Timeout, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Stops the silo, and keeps its data for <see cref="RestartAsync"/>. Clients see a server that is down.</summary>
    public async Task StopAsync()
    {
        try
        {
            if (Interlocked.Exchange(ref _running, null) is { } running)
                await running.DisposeAsync().ConfigureAwait(false);
        }
        catch (SiloFailedException)
        {
            // The silo has logged the cause, and has stopped.
        }
    }

    /// <summary>Stops the silo, and deletes its temporary folder.</summary>
    public async ValueTask DisposeAsync()
    {
        await StopAsync().ConfigureAwait(false);
        if (_ownsFolder && Directory.Exists(DataFolder))
            Directory.Delete(DataFolder, recursive: true);
    }

    private SiloSetup SetupOf(string[] arguments)
    {
        // Settings files and variables are those of the program that runs the tests, and do not concern the silo.
        var values = OptionSources.Read(arguments, new Dictionary<string, string>(), []).Configuration;
        values["Logging:LogLevel:Default"] = nameof(LogLevel.Warning);
        // Orleans recommends settings of the process, which is not the silo's.
        values["Logging:LogLevel:Orleans"] = nameof(LogLevel.Error);
        // The heap is mostly that of the tests. Only a test that sets a limit wants the silo to measure and collect it.
        bool hasLimit = (KnownOptions.MemoryHardLimit.Text(values) ?? KnownOptions.MemorySoftLimit.Text(values)) is not null;
        var options = SiloOptionsReader.Read(values) with { IsEmbedded = !hasLimit };
        ListenEndpoints.ExpectFree(options);
        return new SiloSetup(options)
        {
            ConfigureLogging = logging =>
            {
                logging.AddSimpleConsole(static console => console.SingleLine = true);
                _options.ConfigureLogging?.Invoke(logging);
            },
        };
    }
}
