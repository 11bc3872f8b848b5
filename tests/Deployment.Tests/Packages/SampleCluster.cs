using System.Collections.Concurrent;
using System.Text.RegularExpressions;
using Coordination.Client.Recipes;

namespace Coordination.Deployment.Tests.Packages;

/// <summary>Three copies of samples/OrleansCluster under load, with a supervisor that restarts a copy which Orleans ends.</summary>
internal sealed partial class SampleCluster : IAsyncDisposable
{
    private const int Counters = 6;

    private static readonly TimeSpan s_interval = TimeSpan.FromSeconds(2);

    private readonly TemporaryDirectory _data = new();
    private readonly HttpClient _http = new() { Timeout = TimeSpan.FromSeconds(5) };
    private readonly CancellationTokenSource _ending = new();
    private readonly int[] _httpPorts = [FreePort.Take(), FreePort.Take(), FreePort.Take()];
    private readonly string _ensemble = string.Join(',', All.Select(static copy => $"{copy + 1}=127.0.0.1:{FreePort.Take()}"));
    private readonly SampleProcess?[] _copies = new SampleProcess?[3];
    private readonly bool[] _isSupervised = new bool[3];
    private readonly ConcurrentQueue<string> _earlierOutput = new(), _violations = new();
    // The highest values that any copy has acknowledged, and the requests that may have been applied.
    private readonly Counter[] _acknowledged = [.. Enumerable.Repeat(new Counter(0, 0), Counters)];
    private readonly int[] _sent = new int[Counters];
    private readonly Dictionary<DateTimeOffset, JobResult> _results = [];
    private readonly string _project, _command;
    private readonly bool _hasServerGC;
    private readonly Task _load;

    /// <param name="project">The folder of the project, which was built.</param>
    /// <param name="command">The page's command that starts the copy <c>$n</c>.</param>
    /// <param name="hasServerGC">The kind of garbage collector.</param>
    public SampleCluster(string project, string command, bool hasServerGC)
    {
        (_project, _command, _hasServerGC) = (project, command, hasServerGC);
        _load = Task.WhenAll(Enumerable.Range(0, Counters).Select(counter => Task.Run(() => AddAsync(counter))));
    }

    public static int[] All { get; } = [0, 1, 2];

    public SampleProcess this[int copy] => _copies[copy]!;

    private string Output => string.Join("\n---\n", _earlierOutput.Concat(_copies.Select(static copy => copy?.Output)));

    public void Start(params int[] copies)
    {
        foreach (int copy in copies)
        {
            if (_copies[copy] is { } process)
            {
                _earlierOutput.Enqueue(process.Output);
                process.Start();
            }
            _copies[copy] ??= Launch(copy);
            _isSupervised[copy] = true;
        }
    }

    /// <remarks>Orleans can end a copy some seconds after its last pause, so the copy may need a restart first.</remarks>
    public void Send(int copy, int signal)
    {
        Supervise();
        this[copy].Send(signal);
    }

    public Task KillAsync(params int[] copies) => Task.WhenAll(copies.Select(copy => Release(copy).KillAsync()));

    public Task StopAsync(params int[] copies) => Task.WhenAll(copies.Select(async copy =>
    {
        await Release(copy).TerminateAsync();
        Assert.True(this[copy].ExitCode == 0, $"exit code {this[copy].ExitCode}:\n{this[copy].Output}");
    }));

    public Task UntilAsync(Func<Task<bool>> condition, string subject) => Wait.UntilAsync(
        () =>
        {
            Supervise();
            Assert.Empty(_violations);
            return condition();
        },
        () => $"no {subject}:\n{Output}");

    /// <summary>Waits for new writes and reminders of all counters, and until each of the copies has a result for all ticks up to
    /// now.</summary>
    public async Task VerifyProgressAsync(params int[] copies)
    {
        var (before, now) = (_acknowledged.ToArray(), DateTimeOffset.UtcNow);
        foreach (int copy in copies)
            await UntilAsync(async () => await ReadTicksAsync(copy) >= now - s_interval, $"current tick at copy {copy + 1}");
        // A first response can show reminders from before the call.
        for (int round = 0; round < 2; round++, before = [.. _acknowledged])
        {
            await UntilAsync(
                () => Task.FromResult(_acknowledged.Zip(before).All(static pair => pair.First.Reminders > pair.Second.Reminders)),
                "write and reminder of each counter");
        }
    }

    /// <summary>Checks that the work of each result has run, with the result's token.</summary>
    public void VerifyReports()
    {
        string output = Output;
        Assert.NotEmpty(_results);
        // A kill can lose the last lines of the log.
        var logged = Report().Matches(output).ToLookup(static line => line.Groups[2].Value, static line => line.Groups[1].Value);
        var found = _results.Values.Where(result => logged.Contains($"{result.FencingToken}")).ToList();
        Assert.InRange(found.Count, _results.Count / 2, _results.Count);
        Assert.All(found, result => Assert.Equal($"{result.Tick:HH:mm:ss}", Assert.Single(logged[$"{result.FencingToken}"])));
        Assert.Contains($"server GC: {_hasServerGC}", output);
    }

    public async ValueTask DisposeAsync()
    {
        await _ending.CancelAsync();
        await _load;
        foreach (var copy in _copies.OfType<SampleProcess>())
            await copy.DisposeAsync();
        _http.Dispose();
        _data.Dispose();
    }

    [GeneratedRegex(@"Report of (\S+) with the token (\d+)")]
    private static partial Regex Report();

    private SampleProcess Launch(int copy)
    {
        string command = _command.Split(" -- ")[1].Replace("\\\n", "", StringComparison.Ordinal);
        (string, int)[] ports = [("500$n", _httpPorts[copy]), ("218$n", FreePort.Take()), ("1111$n", FreePort.Take())];
        foreach (var (printed, port) in ports)
            command = PackedLibraries.Replace(command, printed, $"{port}");
        command = PackedLibraries.Replace(command, "../data", _data.Combine("data")).Replace("$n", $"{copy + 1}");
        string[] arguments = command.Split([' ', '\n'], StringSplitOptions.RemoveEmptyEntries);
        return new SampleProcess($"copy {copy + 1}", [.. arguments, $"--Coordination:Ensemble={_ensemble}"], () =>
        {
            var startInfo = BuiltProgram.StartInfo(Path.Combine(_project, "bin/Debug/net11.0/OrleansCluster.dll"));
            startInfo.WorkingDirectory = _project;
            startInfo.Environment["DOTNET_gcServer"] = _hasServerGC ? "1" : "0";
            return startInfo;
        });
    }

    private SampleProcess Release(int copy)
    {
        Supervise();
        _isSupervised[copy] = false;
        return this[copy];
    }

    // Orleans aborts a process whose silo the others have declared dead. The server has no reason to end one.
    private void Supervise()
    {
        foreach (int copy in All.Where(copy => _isSupervised[copy] && this[copy].HasExited))
        {
            Assert.True(this[copy].Output.Contains("I have been told I am dead"), $"{this[copy].Name} has ended:\n{Output}");
            Start(copy);
        }
    }

    // One request at a time, to one copy after the other.
    private async Task AddAsync(int counter)
    {
        for (int request = counter; !_ending.IsCancellationRequested; request++)
        {
            _sent[counter]++;
            if (await SendAsync<Counter>(HttpMethod.Post, request % 3, $"counters/{counter}") is { } next)
            {
                var last = _acknowledged[counter];
                if (next.Count <= last.Count || next.Reminders < last.Reminders || next.Count > _sent[counter])
                    _violations.Enqueue($"counter {counter} is {next} after {last} and {_sent[counter]} requests");
                _acknowledged[counter] = next;
            }
            await Task.Delay(100, _ending.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    // Returns the last tick. The ticks have no gap and no repetition, and a result never changes.
    private async Task<DateTimeOffset?> ReadTicksAsync(int copy)
    {
        if (await SendAsync<JobResult[]>(HttpMethod.Get, copy, "ticks") is not [var first, ..] results)
            return null;
        Assert.Equal(results.Select((_, i) => first.Tick + i * s_interval), results.Select(static result => result.Tick));
        foreach (var result in results)
        {
            Assert.Equal((JobOutcome.Succeeded, result.Tick), (result.Outcome, result.FirstTick));
            _results.TryAdd(result.Tick, result);
            Assert.Equal(_results[result.Tick], result);
        }
        Assert.Equal(_results.Keys.Min(), first.Tick);
        return results[^1].Tick;
    }

    private async Task<T?> SendAsync<T>(HttpMethod method, int copy, string path)
        where T : class
    {
        try
        {
            using var request = new HttpRequestMessage(method, $"http://127.0.0.1:{_httpPorts[copy]}/{path}");
            using var response = await _http.SendAsync(request, _ending.Token);
            return response.IsSuccessStatusCode ? await response.Content.ReadFromJsonAsync<T>() : null;
        }
        catch (Exception failure) when (failure is HttpRequestException or OperationCanceledException)
        {
            return null;
        }
    }

    private sealed record Counter(int Count, int Reminders);
}
