using System.Diagnostics;
using System.Globalization;

namespace Coordination.ForeignClients.Tests.Kazoo;

/// <summary>A run of one of the scripts in the folder scenarios.</summary>
internal sealed class Scenario : IAsyncDisposable
{
    // LATE in acceptance.py: all checks have passed, except an upper limit of a time.
    private const int LateExitCode = 75;

    // The scripts end themselves before this, and then say where they hung.
    private static readonly TimeSpan s_longest = TimeSpan.FromSeconds(135);

    private readonly string _name;
    private readonly ChildProcess _process;

    private Scenario(string name, ProcessStartInfo startInfo)
    {
        _name = name;
        _process = new ChildProcess(startInfo);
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
    internal Task<string?> NextLineAsync() => _process.ReadLineAsync(s_longest);

    internal void Tell(string line) => _process.WriteLine(line);

    /// <summary>Waits for the script's end and fails where it did.</summary>
    /// <returns>What it had to say.</returns>
    internal async Task<string> FinishAsync()
    {
        int exitCode = await _process.WaitForExitAsync(s_longest);
        if (exitCode == LateExitCode)
            throw new TimingException(_process.StandardError);
        Assert.True(exitCode == 0, $"{_name}.py exited with {exitCode}:\n{_process.Output}");
        return _process.Output;
    }

    public ValueTask DisposeAsync() => _process.DisposeAsync();

    private static Task<ProcessStartInfo> DescribeAsync(
        string folder, string name, string server, TimeSpan tickTime, params string[] arguments)
    {
        string tick = ((int)tickTime.TotalMilliseconds).ToString(CultureInfo.InvariantCulture);
        string script = Path.Combine(Python.ScenariosDirectory, folder, name + ".py");
        return Python.StartInfoAsync([script, server, tick, .. arguments]);
    }
}
