using Coordination.Gateway.Tls;
using Coordination.Silo.Options;
using Coordination.Storage;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Orleans.Hosting;

namespace Coordination.Silo.Http.ConsoleHosting;

/// <summary>Adds the web console to a silo.</summary>
internal static class ConsoleRegistration
{
    public static void AddConsole(this WebApplicationBuilder builder, SiloOptions options, IDataStore store)
    {
        builder.Services.AddSingleton(provider => new ConsoleHost(provider, options, store.TicketKey));
        builder.Services.AddHostedService(static provider => provider.GetRequiredService<ConsoleHost>());
        // The console of another silo asks this one, even if it has no console itself.
        if (store.Log.IsShared)
        {
            builder.Services.AddGrainService<ReportService>();
            builder.Logging.AddFilter(typeof(ReportService).FullName, LogLevel.Warning);
        }
        if (options.Console.HasOrleansDashboard)
            OrleansDashboard.Add(builder);
    }

    public static void MapConsole(this WebApplication app, SiloOptions options)
    {
        app.Use(app.Services.GetRequiredService<ConsoleHost>().HandleAsync);
        if (options.Console.HasOrleansDashboard)
            OrleansDashboard.Map(app);
    }

    /// <summary>Encrypts the HTTP port like the secure client port, so that a certificate proves the same identity.</summary>
    public static ListenOptions UseHttpTls(this ListenOptions listen, SiloOptions options)
    {
        if (options.Console.Tls is not { } settings)
            return listen;
        var services = listen.ApplicationServices;
        var tls = ActivatorUtilities.CreateInstance<TlsConnections>(
            services, ActivatorUtilities.CreateInstance<TlsFiles>(services, settings));
        listen.Use(next => connection => tls.OnConnectedAsync(connection, next));
        return listen;
    }
}
