using System.Diagnostics;
using System.Globalization;
using System.Net;
using Coordination.Testing.RawProtocol;

namespace Coordination.Testing;

/// <summary>Silo processes that replicate their log without a database. The silo with the index 0 is server 1.</summary>
public sealed class SiloEnsemble : IAsyncDisposable
{
    private static readonly TimeSpan s_wordTimeout = TimeSpan.FromSeconds(5);

    private readonly ClusterOptions _options;
    private readonly TemporaryDirectory _directory = new();
    private readonly List<SiloProcess> _silos = [];
    private readonly List<(string Line, IPEndPoint Gateway)> _addresses = [];

    /// <summary>Chooses the addresses, but starts no silo.</summary>
    public SiloEnsemble(ClusterOptions? options = null)
    {
        _options = options ?? new ClusterOptions();
        File.WriteAllText(SecretFile, "the secret of this test's ensemble\n");
        for (int silo = 0; silo < _options.Silos; silo++)
            AddAddress();
    }

    /// <summary>All silos that were started, including stopped ones.</summary>
    public IReadOnlyList<SiloProcess> Silos => _silos;

    public IReadOnlyList<IPEndPoint> EndPoints => [.. _silos.Select(silo => silo.ClientEndPoint)];

    /// <summary>The addresses for Orleans clients.</summary>
    public IEnumerable<IPEndPoint> Gateways => _addresses.Select(address => address.Gateway);

    public string SecretFile => PathOf("secret");

    /// <summary>Additional environment variables of the silo with an index.</summary>
    public Func<int, IReadOnlyDictionary<string, string>> Environment { get; set; } = _ => new Dictionary<string, string>();

    /// <summary>The output of all silos, for messages.</summary>
    public string Output => string.Concat(_silos.Select((silo, index) => $"\n--- server {index + 1}\n{silo.Output}"));

    /// <summary>Starts the silos, and waits until each serves sessions and has joined the Orleans cluster.</summary>
    public static async Task<SiloEnsemble> StartAsync(ClusterOptions? options = null)
    {
        var ensemble = new SiloEnsemble(options);
        try
        {
            await ensemble.StartAllAsync();
            return ensemble;
        }
        catch
        {
            await ensemble.DisposeAsync();
            throw;
        }
    }

    /// <inheritdoc cref="StartAsync"/>
    public async Task StartAllAsync()
    {
        while (_silos.Count < _options.Silos)
            Launch();
        await WaitUntilReadyAsync();
        await Task.WhenAll(_silos.Select(silo => silo.ExpectOutputAsync(SiloProcess.StartedText)));
    }

    /// <summary>Waits until all silos serve sessions.</summary>
    public Task WaitUntilReadyAsync() => Task.WhenAll(_silos.Select(silo => silo.WaitUntilReadyAsync()));

    /// <summary>The server with an index, as <c>ID=HOST:PORT</c>.</summary>
    public string LineOf(int silo) => _addresses[silo].Line;

    public string FolderOf(int silo) => PathOf($"data{silo}");

    /// <summary>The path for a file or folder that is deleted after the silos have ended.</summary>
    public string PathOf(string name) => _directory.Combine(name);

    /// <summary>Starts the next silo without waiting for it. One after the initial ones lists itself, too.</summary>
    /// <param name="suffix">What follows its own address in the list, such as <c>:observer</c>.</param>
    public SiloProcess Launch(string suffix = "")
    {
        int index = _silos.Count;
        if (index == _addresses.Count)
            AddAddress();
        var place = _options.Place(index);
        var silo = SiloProcess.Launch(new SiloOptions
        {
            NetworkNamespace = place.NetworkNamespace,
            ClientAddress = place.ClientAddress,
            TickTime = _options.TickTime,
            DataDirectory = FolderOf(index),
            DiscardsData = true,
            NeedsNewProcess = _options.NeedsNewProcesses,
            ReadyWithin = _options.ReadyWithin,
            Environment = Environment(index),
            Arguments =
            [
                "--ensemble", string.Join(',', _addresses.Select((address, each) => address.Line + (each == index ? suffix : ""))),
                "--server-id", Text(index + 1), "--ensemble-secret-file", SecretFile, "--cluster", _options.Name,
                "--silo-address", place.SiloAddress.ToString(), "--silo-port", Text(FreePort.Take()),
                "--gateway-port", Text(_addresses[index].Gateway.Port), "--silo-lease", Text((int)_options.Lease.TotalMilliseconds),
                .. _options.Arguments(index),
            ],
        });
        _silos.Add(silo);
        return silo;
    }

    /// <summary>Opens a session on a silo, and keeps it alive.</summary>
    public async Task<RawZooKeeperClient> ConnectAsync(int silo)
    {
        var client = await RawZooKeeperClient.ConnectAsync(EndPoints[silo]);
        client.KeepAlive(TimeSpan.FromSeconds(1));
        return client;
    }

    /// <summary>Returns the index of a silo that reports to be the leader; null if none does.</summary>
    public async Task<int?> TryFindLeaderAsync(Func<int, bool>? isCandidate = null)
    {
        foreach (var (index, silo) in _silos.Index())
        {
            if (isCandidate?.Invoke(index) == false || silo.HasExited)
                continue;
            try
            {
                if ((await FourLetterWord.AskAsync(silo.ClientEndPoint, "srvr", s_wordTimeout)).Contains("Mode: leader"))
                    return index;
            }
            catch (Exception failure) when (failure is IOException or System.Net.Sockets.SocketException or TimeoutException
                or OperationCanceledException or ConnectionLostException)
            {
                // It is starting or stopping.
            }
        }
        return null;
    }

    public async Task<int> FindLeaderAsync()
    {
        for (var waited = Stopwatch.StartNew(); waited.Elapsed < _options.ReadyWithin; await Task.Delay(50))
        {
            if (await TryFindLeaderAsync() is { } leader)
                return leader;
        }
        throw new TimeoutException($"no silo is the leader:{Output}");
    }

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_silos.Select(silo => silo.DisposeAsync().AsTask()));
        _directory.Dispose();
    }

    private static string Text(int number) => number.ToString(CultureInfo.InvariantCulture);

    private void AddAddress()
    {
        var host = _options.Place(_addresses.Count).SiloAddress;
        _addresses.Add(($"{_addresses.Count + 1}={host}:{FreePort.Take()}", new IPEndPoint(host, FreePort.Take())));
    }
}
