using System.Diagnostics;
using System.Globalization;
using System.Threading.Channels;

namespace Coordination.ForeignClients.Tests.Kazoo;

/// <summary>A run of one of the scripts in the folder scenarios.</summary>
internal sealed class Scenario : IAsyncDisposable
{
    // LATE in acceptance.py: all checks have passed, except an upper limit of a time.
    private const int LateExitCode = 75;

    // The scripts end themselves before this, and then say where they hung.
    private static readonly TimeSpan s_longest = TimeSpan.FromSeconds(135);

    private readonly string _name;
    private readonly Process _process;
    private readonly ProcessOutput _output = new();
    private readonly Channel<string> _lines = Channel.CreateUnbounded<string>();

    private Scenario(string name, ProcessStartInfo startInfo)
    {
        _name = name;
        _process = new Process { StartInfo = startInfo };
        _output.Capture(_process);
        _process.OutputDataReceived += (_, line) =>
        {
            if (line.Data is null)
                _lines.Writer.Complete();
            else
                _lines.Writer.TryWrite(line.Data);
        };
        _process.Start();
        _process.BeginOutputReadLine();
        _process.BeginErrorReadLine();
        ProcessesOfThisRun.Add(_process);
    }

    /// <summary>The names of all scenarios in a folder.</summary>
    internal static TheoryData<string> AllIn(string folder) => [.. NamesIn(folder)];

    /// <inheritdoc cref="AllIn"/>
    internal static IEnumerable<string> NamesIn(string folder) =>
        Directory.EnumerateFiles(Path.Combine(Python.ScenariosDirectory, folder), "*.py")
            .Select(file => Path.GetFileNameWithoutExtension(file))
            .Order(StringComparer.Ordinal);

    internal static async Task<Scenario> StartAsync(
        string folder, string name, string server, TimeSpan tickTime, params string[] arguments) =>
        new(name, await DescribeAsync(folder, name, server, tickTime, arguments));

    /// <summary>Runs a scenario that needs nothing but the server, to its end.</summary>
    /// <returns>What it had to say.</returns>
    internal static async Task<string> RunAsync(
        string folder, string name, string server, TimeSpan tickTime, Dictionary<string, string>? environment = null)
    {
        string said = "";
        await Timing.RepeatOnceAsync(
            async () =>
            {
                var startInfo = await DescribeAsync(folder, name, server, tickTime);
                foreach (var (variable, value) in environment ?? [])
                    startInfo.Environment[variable] = value;
                await using var scenario = new Scenario(name, startInfo);
                said = await scenario.FinishAsync();
            },
            name);
        return said;
    }

    /// <summary>The next line that the script says; null when it has ended.</summary>
    internal async Task<string?> NextLineAsync()
    {
        using var timeout = new CancellationTokenSource(s_longest);
        while (await _lines.Reader.WaitToReadAsync(timeout.Token))
        {
            if (_lines.Reader.TryRead(out string? line))
                return line;
        }

        return null;
    }

    internal async Task TellAsync(string line)
    {
        try
        {
            await _process.StandardInput.WriteLineAsync(line);
            await _process.StandardInput.FlushAsync();
        }
        catch (IOException)
        {
            // The script has ended; how it did is what matters, and FinishAsync tells.
        }
    }

    /// <summary>Waits for the script's end and fails where it did.</summary>
    /// <returns>What it had to say.</returns>
    internal async Task<string> FinishAsync()
    {
        using var timeout = new CancellationTokenSource(s_longest);
        try
        {
            await _process.WaitForExitAsync(timeout.Token);
        }
        catch (OperationCanceledException)
        {
            Assert.Fail($"{_name}.py still runs after {s_longest.TotalSeconds} s:\n{_output.All}");
        }

        if (_process.ExitCode == LateExitCode)
            throw new TimingException(_output.StandardError);
        Assert.True(_process.ExitCode == 0, $"{_name}.py exited with {_process.ExitCode}:\n{_output.All}");
        return _output.All;
    }

    public ValueTask DisposeAsync()
    {
        if (!_process.HasExited)
            _process.Kill(entireProcessTree: true);
        ProcessesOfThisRun.Remove(_process);
        _process.Dispose();
        return ValueTask.CompletedTask;
    }

    private static Task<ProcessStartInfo> DescribeAsync(
        string folder, string name, string server, TimeSpan tickTime, params string[] arguments)
    {
        string tick = ((int)tickTime.TotalMilliseconds).ToString(CultureInfo.InvariantCulture);
        string script = Path.Combine(Python.ScenariosDirectory, folder, name + ".py");
        return Python.StartInfoAsync([script, server, tick, .. arguments]);
    }
}
