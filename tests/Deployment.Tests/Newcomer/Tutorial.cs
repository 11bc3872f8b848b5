using System.Globalization;
using System.Text.RegularExpressions;

namespace Coordination.Deployment.Tests.Newcomer;

/// <summary>The steps of docs/start/tutorial.md.</summary>
/// <param name="shell">A terminal in a folder with the manual's nuget.config, which finds coordination and curl.</param>
internal sealed partial class Tutorial(Terminal shell)
{
    private const string Started = "Started version";
    private const string Leading = "Leading with the token ";

    private readonly PageReader _page = new("docs/start/tutorial.md");
    private readonly Terminal[] _silos = [shell.Duplicate(), shell.Duplicate(), shell.Duplicate()];
    private readonly Terminal _first = shell.Duplicate();
    private readonly Terminal _second = shell.Duplicate();

    public async Task RunAsync()
    {
        await StartSilosAsync();
        await StartSchedulersAsync();
        await KillSchedulerAsync();
        await KillSiloAsync();
        await AddSiloAsync();
        _page.AssertEnd();
        Assert.True(_second.Output.AsSpan().Count(Leading) == 1, $"the scheduler has lost its leadership:\n{_second.Output}");
        await _second.InterruptAsync();
        foreach (var silo in _silos)
            await silo.InterruptAsync();
    }

    private async Task StartSilosAsync()
    {
        string[] commands = _page.NextCommands(2);
        foreach (var (index, silo) in _silos.Index())
        {
            await silo.RunAsync(_page.Inline($"n={index + 1}"), commands[0]);
            silo.Start(commands[1]);
        }
        foreach (var silo in _silos)
            await silo.ExpectAsync(Started);
        await LogInAsync("127.0.0.1:2181");
        await ExpectPageAsync("8081/cluster", "leader", "follower", ":2182", ":2183");
    }

    private async Task StartSchedulersAsync()
    {
        await shell.SaveAsync(_page.Inline("scheduler.cs"), _page.Next("csharp"));
        string[] commands = _page.NextCommands(2);
        await shell.RunAsync(commands[0]);
        _first.Start(commands[1]);
        await _first.ExpectAsync(Leading);
        await ExpectReportAsync(_first);
        _second.Start(commands[1]);
        await _second.ExpectAsync("has started");
        await ExpectPageAsync("8081/locks", "/planner", $":{ProcessIdOf(_first)}", $":{ProcessIdOf(_second)}");
        await ExpectPageAsync("8081/jobs", "/recurring-jobs/report");
        Assert.DoesNotContain(Leading, _second.Output);
    }

    private async Task KillSchedulerAsync()
    {
        await shell.RunAsync($"kill -9 {ProcessIdOf(_first)}");
        await _second.ExpectAsync(Leading);
        Assert.True(NumberAfter(Leading, _second) > NumberAfter(Leading, _first));
    }

    private async Task KillSiloAsync()
    {
        await shell.RunAsync(_page.NextCommands(1));
        await _silos[2].KillAsync();
        await ExpectPageAsync("8081/cluster", "does not respond");
        await ExpectReportAsync(_second);
    }

    private async Task AddSiloAsync()
    {
        _silos[2].Start(_page.NextCommands(1)[0]);
        await shell.RunAsync(_page.NextCommands(2));
        await _silos[2].ExpectAsync(Started);
        await ExpectReportAsync(_second);
        string status = await shell.RunAsync("coordination ensemble status");
        Assert.Equal(["1", "2", "4"], ServerId().Matches(status).Select(static match => match.Groups[1].Value));
        await LogInAsync("127.0.0.1:2184");
        await ExpectPageAsync("8081/cluster", ":2184");
        await ExpectPageAsync("8084/jobs", "/recurring-jobs/report");
    }

    // The silos of the test have no terminal, so they print no link themselves.
    private Task LogInAsync(string silo) => shell.RunAsync(
        $"curl -fsS -b ~/cookies -c ~/cookies \"$({_page.Inline("coordination console-link")} --servers {silo})\"");

    private Task ExpectPageAsync(string portAndPath, params string[] texts)
    {
        string html = "";
        return Wait.UntilAsync(
            async () =>
            {
                html = await shell.RunAsync($"curl -sS -b ~/cookies http://127.0.0.1:{portAndPath}");
                return texts.All(html.Contains);
            },
            () => $"{portAndPath} lacks one of {string.Join(", ", texts)}:\n{html}");
    }

    private static Task ExpectReportAsync(Terminal scheduler)
    {
        int seen = scheduler.Output.Length;
        return Wait.UntilAsync(() => scheduler.Output[seen..].Contains("Report of"), () => scheduler.Output);
    }

    private static long ProcessIdOf(Terminal scheduler) => NumberAfter("Process ", scheduler);

    private static long NumberAfter(string text, Terminal terminal) =>
        long.Parse(Regex.Match(terminal.Output, $@"{text}(\d+)").Groups[1].Value, CultureInfo.InvariantCulture);

    [GeneratedRegex(@"^ *(\d) +127\.0\.0\.1:", RegexOptions.Multiline)]
    private static partial Regex ServerId();
}
