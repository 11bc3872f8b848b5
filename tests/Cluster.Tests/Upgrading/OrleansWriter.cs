using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;

namespace Coordination.Cluster.Tests.Upgrading;

/// <summary>A process of tests/Cluster.OrleansClient, which writes through grains and verifies its acknowledged writes when it
/// ends.</summary>
internal sealed class OrleansWriter : IAsyncDisposable
{
    // One calls the znode grains, the other uses the .NET client.
    private const int Writers = 2;

    private static readonly TimeSpan s_maxRun = TimeSpan.FromMinutes(10);
    private static readonly TimeSpan s_maxWait = TimeSpan.FromSeconds(60);

    private readonly ConcurrentDictionary<string, int> _written = new();
    private readonly CancellationTokenSource _ending = new();
    private readonly string _name;
    private readonly Task<string> _run;
    private volatile bool _stops;

    private OrleansWriter(ProcessStartInfo program, string name)
    {
        _name = name;
        _run = ClientProgram.RunAsync(program, "dotnet-sdk-11.0", s_maxRun, HandleLine, _ending.Token);
    }

    /// <summary>The lock that it holds until it stops.</summary>
    internal string LockPath => $"/{_name}-lock";

    internal static OrleansWriter Start(ProcessStartInfo program, ITestCluster cluster, TimeSpan sessionTimeout, string name)
    {
        string silos = cluster is PostgresCluster shared ? shared.Database.ConnectionString : string.Join(',', cluster.Gateways);
        foreach (string argument in (string[])[
            silos, cluster.Options.Name, sessionTimeout.TotalMilliseconds.ToString(CultureInfo.InvariantCulture), name])
        {
            program.ArgumentList.Add(argument);
        }

        return new OrleansWriter(program, name);
    }

    /// <summary>Starts an application that reads its gateways and its login from a JSON file.</summary>
    internal static OrleansWriter StartWithLogin(ProcessStartInfo program, string settings, string name)
    {
        program.ArgumentList.Add(settings);
        program.ArgumentList.Add(name);
        return new OrleansWriter(program, name);
    }

    /// <summary>Waits until each writer has received the response to a new create.</summary>
    internal async Task WaitUntilAllWriteAsync()
    {
        var before = _written.ToDictionary();
        await Wait.UntilAsync(
            async () =>
            {
                if (_run.IsCompleted)
                    throw new InvalidOperationException($"{_name} has ended:\n{await _run}");
                // The first may have been sent earlier.
                return _written.Count == Writers && _written.All(writer => writer.Value > before.GetValueOrDefault(writer.Key) + 1);
            },
            s_maxWait,
            () => $"{_name} does not write: {string.Join(", ", _written)}");
    }

    /// <summary>Ends the program. It fails if a session, a lock, an ephemeral or an acknowledged write is missing.</summary>
    internal async Task StopAsync()
    {
        _stops = true;
        await _run;
    }

    public async ValueTask DisposeAsync()
    {
        await _ending.CancelAsync();
        await ((Task)_run).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _ending.Dispose();
    }

    private Task<string?> HandleLine(string line)
    {
        if (line.Split(' ') is [var writer, var count])
            _written[writer] = int.Parse(count, CultureInfo.InvariantCulture);
        return Task.FromResult(_stops ? "stop" : null);
    }
}
