using Coordination.Client.Hosting;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Coordination.Client.Tests.Security;

/// <summary>An application whose login is in a JSON file. It has two sessions: its own, and that of live configuration.</summary>
internal sealed class BillingApplication : IAsyncDisposable
{
    private const string PasswordKey = "Coordination:Client:Sasl:Password";

    private readonly TemporaryDirectory _folder = new();
    private readonly HostApplicationBuilder _builder = Host.CreateEmptyApplicationBuilder(null);
    private readonly string _settings = $"/settings-{Guid.NewGuid():n}";
    private IHost? _host;

    public RecordedLog Log { get; } = new();

    public IServiceProvider Services => _host!.Services;

    public ICoordinationClient Client => Services.GetRequiredService<ICoordinationClient>();

    private string SettingsFile => _folder.Combine("appsettings.json");

    /// <summary>Starts the host, and waits for its session. The silos must allow a session timeout of two minutes.</summary>
    public async Task StartAsync(string servers, bool isOrleans, string password)
    {
        await WritePasswordAsync(password);
        _builder.Configuration.AddJsonFile(SettingsFile, optional: true, reloadOnChange: true);
        _builder.Configuration.AddCommandLine(
        [
            $"ConnectionStrings:Coordination={servers}", "Coordination:Client:Sasl:User=billing",
            "Coordination:Client:DefaultAcl=sasl:billing:cdrwa", "Coordination:Client:SessionTimeout=00:02:00",
            "Coordination:Client:RequestTimeout=00:02:00",
        ]);
        if (isOrleans)
            _builder.AddCoordinationOrleansClient("Coordination", options => options with { LoggerFactory = Log });
        else
            _builder.AddCoordinationClient("Coordination", options => options with { LoggerFactory = Log });
        _builder.Configuration.AddCoordination(_settings, Wait.Timeout);
        _host = _builder.Build();
        await _host.StartAsync();
        await Wait.ForAsync(Client.CreateAsync(_settings, "").AsTask());
        await Client.CreateAsync($"{_settings}/probe", "");
    }

    public async Task ChangePasswordAsync(string password)
    {
        await WritePasswordAsync(password);
        await Wait.UntilAsync(() => _builder.Configuration[PasswordKey] == password);
    }

    public async Task DeletePasswordAsync()
    {
        File.Delete(SettingsFile);
        await Wait.UntilAsync(() => _builder.Configuration[PasswordKey] is null);
    }

    /// <summary>Checks that both sessions are logged in, and are still the first ones.</summary>
    public async Task ExpectFirstSessionsAsync()
    {
        string value = $"{Guid.NewGuid()}";
        await Wait.ForAsync(Client.SetDataAsync($"{_settings}/probe", value).AsTask());
        await Wait.UntilAsync(() => _builder.Configuration["probe"] == value, () => string.Join('\n', Log.Messages));
        Assert.Equal(2, Log.Messages.Count(static message => message.StartsWith("Opened session", StringComparison.Ordinal)));
    }

    public async ValueTask DisposeAsync()
    {
        if (_host is not null)
            await _host.StopAsync();
        _host?.Dispose();
        _builder.Configuration.Dispose();
        _folder.Dispose();
    }

    private async Task WritePasswordAsync(string password)
    {
        await File.WriteAllTextAsync(_folder.Combine("next"), $$"""{ "{{PasswordKey}}": "{{password}}" }""");
        File.Move(_folder.Combine("next"), SettingsFile, overwrite: true);
    }
}
