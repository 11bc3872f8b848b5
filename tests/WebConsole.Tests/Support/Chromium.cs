using Microsoft.Playwright;

namespace Coordination.WebConsole.Tests.Support;

/// <summary>The chromium on the PATH, without a window.</summary>
public sealed class Chromium(IPlaywright playwright, IBrowser browser) : IAsyncDisposable
{
    public static async Task<Chromium> StartAsync()
    {
        string program = (Environment.GetEnvironmentVariable("PATH") ?? "").Split(Path.PathSeparator)
            .Select(static folder => Path.Combine(folder, "chromium")).FirstOrDefault(File.Exists)
            ?? throw new MissingProgramException("chromium", "chromium");
        SetDefaultExpectTimeout((float)Eventually.Timeout.TotalMilliseconds);
        var playwright = await Playwright.CreateAsync();
        var browser = await playwright.Chromium.LaunchAsync(new()
        {
            ExecutablePath = program,
            Args =
            [
                "--disable-gpu", "--disable-quic", "--disable-background-networking", "--disable-component-update",
                "--no-proxy-server",
            ],
        });
        return new Chromium(playwright, browser);
    }

    public async Task<Tab> OpenAsync(Uri url)
    {
        var context =
            await browser.NewContextAsync(new() { BaseURL = url.ToString(), ViewportSize = new() { Width = 1200, Height = 700 } });
        context.SetDefaultTimeout((float)Eventually.Timeout.TotalMilliseconds);
        return new Tab(await context.NewPageAsync());
    }

    public async ValueTask DisposeAsync()
    {
        await browser.DisposeAsync();
        playwright.Dispose();
    }
}
