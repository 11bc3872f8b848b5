using System.Net;
using Npgsql;

namespace Coordination.Cluster.Tests;

internal static class DatabaseProxy
{
    /// <summary>Returns a connection string that leads through a new proxy.</summary>
    /// <param name="direct">The connection string of the database.</param>
    /// <param name="created">Receives the proxy, and has to dispose it.</param>
    internal static string Through(string direct, Action<TcpProxy> created)
    {
        var settings = new NpgsqlConnectionStringBuilder(direct);
        var proxy = new TcpProxy(new IPEndPoint(IPAddress.Loopback, settings.Port), IPAddress.Parse(settings.Host!));
        created(proxy);
        settings.Port = proxy.EndPoint.Port;
        return settings.ConnectionString;
    }
}
