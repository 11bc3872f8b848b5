using System.Net.Http.Headers;
using System.Text;
using System.Text.Json;
using Aspire.Hosting.ApplicationModel;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Aspire.Hosting;

/// <summary>Makes the dashboard's link to the console one that logs in.</summary>
/// <param name="endpoint">The HTTP port of the silo.</param>
/// <param name="password">The password of the silo's local superuser.</param>
internal sealed partial class ConsoleLink(EndpointReference endpoint, ParameterResource password)
{
    public const string DisplayText = "Console";

    // A link works once, within ten minutes.
    private static readonly TimeSpan s_renewal = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(30);

    private bool _isRenewing;

    /// <summary>Gives a silo a generated password, and shows its links. A published silo gets no password.</summary>
    public static IResourceBuilder<T> AddTo<T>(IResourceBuilder<T> silo, string endpointName)
        where T : IResourceWithEndpoints, IResourceWithEnvironment
    {
        var application = silo.ApplicationBuilder;
        if (!application.ExecutionContext.IsRunMode)
            return silo;
        var password = ParameterResourceBuilderExtensions.CreateDefaultPasswordParameter(
            application, $"{silo.Resource.Name}-password", special: false);
        var link = new ConsoleLink(new EndpointReference(silo.Resource, endpointName), password);
        return silo.WithEnvironment(context => context.EnvironmentVariables["SILO_LOCAL_PASSWORD"] = password)
            .OnResourceReady((_, ready, cancellationToken) => link.StartAsync(ready.Services, cancellationToken));
    }

    // This runs again after each restart of the silo, which has then forgotten its links.
    private Task StartAsync(IServiceProvider services, CancellationToken cancellationToken)
    {
        if (!Interlocked.Exchange(ref _isRenewing, true))
            _ = KeepRenewingAsync(services, services.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping);
        return RenewAsync(services, cancellationToken);
    }

    private async Task KeepRenewingAsync(IServiceProvider services, CancellationToken stopping)
    {
        using var timer = new PeriodicTimer(s_renewal);
        using var ending = stopping.Register(timer.Dispose);
        while (await timer.WaitForNextTickAsync(CancellationToken.None).ConfigureAwait(false))
            await RenewAsync(services, stopping).ConfigureAwait(false);
    }

    private async Task RenewAsync(IServiceProvider services, CancellationToken cancellationToken)
    {
        string url = endpoint.Url;
        try
        {
            url += await RequestPathAsync(cancellationToken).ConfigureAwait(false);
        }
        catch (Exception e) when (e is HttpRequestException or JsonException or OperationCanceledException)
        {
            // The silo is stopped, or its console is off. The link then leads to the login page.
            LogFailure(services.GetRequiredService<ILogger<ConsoleLink>>(), endpoint.Resource.Name, e.Message);
        }
        // Aspire builds its later snapshots from the annotations.
        foreach (var shown in endpoint.Resource.Annotations.OfType<ResourceUrlAnnotation>())
        {
            if (shown.DisplayText == DisplayText)
                shown.Url = url;
        }
        await services.GetRequiredService<ResourceNotificationService>().PublishUpdateAsync(endpoint.Resource, state => state with
        {
            Urls = [.. state.Urls.Select(one => one.DisplayProperties.DisplayName == DisplayText ? one with { Url = url } : one)],
        }).ConfigureAwait(false);
    }

    // The silo's own URL has the port behind Aspire's proxy, or in the container.
    private async Task<string> RequestPathAsync(CancellationToken cancellationToken)
    {
        string login = $"local:{await password.GetValueAsync(cancellationToken).ConfigureAwait(false)}";
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false }) { Timeout = s_timeout };
        http.DefaultRequestHeaders.Authorization =
            new AuthenticationHeaderValue("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes(login)));
        using var response =
            await http.PostAsync($"{endpoint.Url}/api/v1/console-link", content: null, cancellationToken).ConfigureAwait(false);
        response.EnsureSuccessStatusCode();
        var link = await response.Content.ReadFromJsonAsync<Link>(cancellationToken).ConfigureAwait(false);
        return link?.Url?.PathAndQuery ?? "";
    }

    [LoggerMessage(Level = LogLevel.Debug, Message = "Cannot get a link that logs in to the console of {Resource}: {Reason}")]
    private static partial void LogFailure(ILogger logger, string resource, string reason);

    private sealed record Link(Uri? Url);
}
