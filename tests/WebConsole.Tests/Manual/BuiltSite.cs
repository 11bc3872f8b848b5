using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.Logging;

namespace Coordination.WebConsole.Tests.Manual;

/// <summary>The site that the command of docs/site/README.md builds, on a web server.</summary>
public sealed class BuiltSite : IAsyncLifetime
{
    private static readonly TimeSpan s_timeout = TimeSpan.FromMinutes(20);

    private readonly TemporaryDirectory _folder = new();
    private WebApplication? _server;

    public Uri Url => new(_server!.Urls.Single());

    /// <summary>Runs the page's command in a clone whose libraries are built.</summary>
    public static async Task BuildAsync(string clone, string output)
    {
        string command = (await DocumentationPage.ReadCodeAsync("docs/site/README.md"))["sh"].Single().TrimEnd();
        await UserMachine.RunAsync(clone, command.Replace(" site ", $" '{output}' --no-build "), s_timeout);
    }

    public async ValueTask InitializeAsync()
    {
        // The other libraries were built with the solution, and other tests are using them.
        await UserMachine.RunAsync(RepositoryRoot.Path, "dotnet build -c Release src/Aspire.Hosting", s_timeout);
        await BuildAsync(RepositoryRoot.Path, _folder.Combine("site"));
        var builder = WebApplication.CreateSlimBuilder(new WebApplicationOptions { WebRootPath = _folder.Combine("site") });
        builder.Logging.ClearProviders();
        _server = builder.Build();
        _server.Urls.Add("http://127.0.0.1:0");
        _server.UseFileServer();
        await _server.StartAsync();
    }

    public async ValueTask DisposeAsync()
    {
        if (_server is not null)
            await _server.DisposeAsync();
        _folder.Dispose();
    }
}
