using Microsoft.Playwright;

namespace Coordination.WebConsole.Tests.Support;

/// <summary>A browser tab. It finds elements by the names that a user sees, and fails its test after an error of a
/// script.</summary>
public sealed class Tab : IAsyncDisposable
{
    private readonly List<string> _errors = [];

    public Tab(IPage page)
    {
        Page = page;
        page.PageError += (_, error) => _errors.Add(error);
        page.Console += (_, message) =>
        {
            if (message.Text.Contains("Content Security Policy", StringComparison.Ordinal))
                _errors.Add(message.Text);
        };
    }

    public IPage Page { get; }

    public ILocator Main => Page.Locator("main");

    public ILocator Alert => Page.GetByRole(AriaRole.Alert);

    public ILocator this[string selector] => Page.Locator(selector);

    public static string UrlOf(string page, string path) =>
        $"/{page}{string.Join('/', path.Split('/').Select(Uri.EscapeDataString))}";

    public async Task<int> GoAsync(string url) => (await Page.GotoAsync(url))!.Status;

    public ILocator Link(string name) => Page.GetByRole(AriaRole.Link, new() { Name = name, Exact = true });

    public ILocator Button(string name) => Page.GetByRole(AriaRole.Button, new() { Name = name, Exact = true });

    public ILocator Field(string label) =>
        Page.GetByLabel(label, new() { Exact = true }).And(Page.Locator("input, textarea, select"));

    /// <summary>Follows a link with the keyboard, and waits for its page with its scripts.</summary>
    public Task FollowAsync(string link) => EnterAsync(Link(link).First);

    public Task PressAsync(string button) => EnterAsync(Button(button));

    public async Task NavigateAsync(Func<Task> action)
    {
        var loaded = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Page.Load += OnLoad;
        await action();
        await loaded.Task.WaitAsync(Wait.Timeout);
        Page.Load -= OnLoad;

        void OnLoad(object? sender, IPage page) => loaded.TrySetResult();
    }

    public Task ShowsAsync(string text) => Expect(Main).ToContainTextAsync(text);

    /// <summary>Logs in without the form, which has tests of its own.</summary>
    public async Task LogInAsync(string user)
    {
        var form = Page.APIRequest.CreateFormData().Set("name", user).Set("password", ConsoleUnderTest.PasswordOf(user));
        Assert.Equal(303, (await Page.APIRequest.PostAsync("/login", new() { Form = form, MaxRedirects = 0 })).Status);
    }

    public async ValueTask DisposeAsync()
    {
        await Page.Context.DisposeAsync();
        Assert.Empty(_errors);
    }

    // So every action of every test works with the keyboard. The trial checks that the mouse could click it, too.
    private async Task EnterAsync(ILocator control)
    {
        await control.ClickAsync(new() { Trial = true });
        Assert.True(await control.EvaluateAsync<bool>("control => control.tabIndex >= 0"), $"the tab key skips {control}");
        await NavigateAsync(() => control.PressAsync("Enter"));
    }
}
