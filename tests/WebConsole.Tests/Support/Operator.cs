using Coordination.Client.Recipes;

namespace Coordination.WebConsole.Tests.Support;

public enum Interface
{
    Tool,
    Console,
}

/// <summary>Whether an operation has succeeded, and everything that its user has read.</summary>
public sealed record Outcome(bool IsDone, string Text)
{
    public Outcome Expect(bool isDone, string text = "")
    {
        Assert.True(IsDone == isDone, Text);
        Assert.Contains(text, Text, StringComparison.OrdinalIgnoreCase);
        return this;
    }
}

/// <summary>The user editor, who does the same work either with the tool or in a browser.</summary>
/// <param name="console">The server.</param>
/// <param name="tab">The browser; null for the tool.</param>
public sealed class Operator(ConsoleUnderTest console, Tab? tab) : IAsyncDisposable
{
    private const string User = "editor";

    public static async Task<Operator> OpenAsync(SharedServers servers, ConsoleUnderTest console, Interface kind) =>
        new(console, kind == Interface.Tool ? null : await servers.OpenAsync(console, User));

    public Task<Outcome> CopyAsync(string source, string target) =>
        tab is null ? RunAsync("cp", source, target) : SendAsync("Copy", source, target, acceptsLoss: false);

    public Task<Outcome> MoveAsync(string source, string target, bool acceptsLoss = false) => tab is null
        ? RunAsync(["mv", source, target, .. acceptsLoss ? ["--accept-loss"] : Array.Empty<string>()])
        : SendAsync("Rename", source, target, acceptsLoss);

    /// <summary>Reverses the latest change of one kind.</summary>
    /// <param name="path">The znode.</param>
    /// <param name="operation">The kind of the change.</param>
    /// <param name="consents">Whether the user accepts the risks.</param>
    /// <param name="top">The subtree for the tool, which restores no parents by itself; null for the znode.</param>
    public async Task<Outcome> RestoreAsync(string path, string operation = "delete", bool consents = false, string? top = null)
    {
        using var api = console.Api("super");
        var changes = (await api.GetAsync($"history{path}?operation={operation}")).Expect(200).Json["changes"]!;
        string[] force = consents ? ["--force"] : [];
        if (tab is null)
            return await RunAsync(["undo", top ?? path, "--before", (string)changes[0]!["zxid"]!, "--yes", .. force]);
        await tab.GoAsync($"/history{path}?only=true&operation={operation}");
        await tab.FollowAsync("Restore previous value");
        return await ConfirmAsync("Restore", consents);
    }

    public async Task<Outcome> SearchAsync(string path, string text)
    {
        if (tab is null)
            return await RunAsync("grep", "-F", "-i", text, path);
        await tab.GoAsync($"/tree{path}");
        await tab.Field("In all values").CheckAsync();
        await tab.Field("Search names").FillAsync(text);
        await tab.NavigateAsync(() => tab.Field("Search names").PressAsync("Enter"));
        return new Outcome(await tab["#children tbody tr"].CountAsync() > 0, await tab["#children"].InnerTextAsync());
    }

    /// <summary>Marks the ticks of a range as succeeded. The end is not a part of the range.</summary>
    public async Task<Outcome> MarkAsync(string job, DateTimeOffset from, DateTimeOffset until)
    {
        if (tab is null)
            return await RunAsync("job", "mark", job, TextOf(from), TextOf(until.AddMilliseconds(-1)));
        await tab.GoAsync($"/job{job}?from={TextOf(from)}&until={TextOf(until)}");
        return await ConfirmAsync("Mark as succeeded", accepts: false);
    }

    /// <summary>Runs the only tick of a job again.</summary>
    /// <param name="job">The job.</param>
    /// <param name="tick">The tick.</param>
    /// <param name="meanwhile">Runs after the user has seen the job.</param>
    public async Task<Outcome> RerunAsync(string job, DateTimeOffset tick, Func<Task>? meanwhile = null)
    {
        if (tab is not null)
            await tab.GoAsync($"/job{job}");
        await (meanwhile?.Invoke() ?? Task.CompletedTask);
        return await (tab is null ? RunAsync("job", "rerun", job, TextOf(tick)) : ConfirmAsync("Run again", accepts: false));
    }

    public async Task<Outcome> FillAsync(string job, string from, string to)
    {
        if (tab is null)
            return await RunAsync("job", "fill", job, from, to);
        await tab.GoAsync($"/job{job}");
        await tab.Field("From").FillAsync(from);
        await tab.Field("To").FillAsync(to);
        return await ConfirmAsync("Fill", accepts: false);
    }

    public async Task<Outcome> RerunWithDependentsAsync(string job, DateTimeOffset tick)
    {
        if (tab is null)
            return await RunAsync("job", "rerun", job, TextOf(tick), "--dependents");
        await tab.GoAsync($"/job{job}?from={TextOf(tick)}&until={TextOf(tick.AddSeconds(1))}");
        return await ConfirmAsync("Rerun with dependents", accepts: false);
    }

    /// <summary>Fills a range that needs a confirmation, and confirms it.</summary>
    public async Task<Outcome> FillAsync(string job, string from)
    {
        if (tab is null)
            return await RunAsync("job", "fill", job, from, "now", "--yes");
        await tab.GoAsync($"/job{job}");
        await tab.Field("From").FillAsync(from);
        await tab.PressAsync("Fill");
        Assert.Empty((await new DistributedJobController(console.Client, job).GetStatusAsync()).Requested);
        return await ConfirmAsync("Run all of them", accepts: false);
    }

    /// <summary>Puts back the only dead letter of a queue.</summary>
    /// <param name="queue">The queue.</param>
    /// <param name="name">The name of the dead letter.</param>
    /// <param name="meanwhile">Runs after the user has seen the list.</param>
    public async Task<Outcome> PutBackAsync(string queue, string name, Func<Task>? meanwhile = null)
    {
        if (tab is not null)
            await tab.GoAsync($"/dead-letters{queue}");
        await (meanwhile?.Invoke() ?? Task.CompletedTask);
        return await (tab is null ? RunAsync("dead-letters", queue, "--put-back", name) : ConfirmAsync("Put back", accepts: false));
    }

    /// <summary>Returns what <c>stat</c> or the page of a znode shows.</summary>
    public async Task<Outcome> ShowAsync(string path) => tab is null
        ? await RunAsync("stat", path)
        : new Outcome(await tab.GoAsync($"/tree{path}") == 200, await tab["#type"].InnerTextAsync());

    public ValueTask DisposeAsync() => tab?.DisposeAsync() ?? ValueTask.CompletedTask;

    private static string TextOf(DateTimeOffset time) => $"{time.UtcDateTime:yyyy-MM-ddTHH:mm:ss.fff}Z";

    private async Task<Outcome> RunAsync(params string[] arguments)
    {
        var run = await ToolRun.RunAsync(
            console.Server.HostAndPort, [.. arguments, "--digest", $"{User}:{ConsoleUnderTest.PasswordOf(User)}"]);
        return new Outcome(run.ExitCode == 0, run.Text + run.Error);
    }

    private async Task<Outcome> SendAsync(string action, string source, string target, bool acceptsLoss)
    {
        await tab!.GoAsync($"/{action.ToLowerInvariant()}{source}");
        await tab.Field("New path").FillAsync(target);
        await tab.PressAsync("Review");
        return await ConfirmAsync(action, acceptsLoss);
    }

    private async Task<Outcome> ConfirmAsync(string button, bool accepts)
    {
        string summary = await tab!.Main.InnerTextAsync();
        bool hasRisks = await tab[".risks"].CountAsync() > 0;
        if (await tab.Button(button).CountAsync() == 0 || (hasRisks && !accepts))
            return new Outcome(false, summary);
        if (hasRisks)
            await tab[".risks input"].CheckAsync();
        await tab.PressAsync(button);
        return new Outcome(await tab["#result"].CountAsync() == 1, summary + await tab.Main.InnerTextAsync());
    }
}
