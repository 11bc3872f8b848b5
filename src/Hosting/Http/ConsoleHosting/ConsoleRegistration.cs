using Coordination.Hosting.Options;
using Coordination.ZooKeeperFrontend.Tls;
using Microsoft.AspNetCore.Server.Kestrel.Core;

namespace Coordination.Hosting.Http.ConsoleHosting;

/// <summary>Adds the web console to a silo.</summary>
internal static class ConsoleRegistration
{
    public static void MapConsole(this WebApplication app) => app.Use(app.Services.GetRequiredService<ConsoleHost>().HandleAsync);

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
