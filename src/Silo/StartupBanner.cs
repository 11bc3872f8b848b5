using System.Net;
using Coordination.Hosting;
using Coordination.Hosting.Http.ConsoleHosting;
using Coordination.Hosting.Options;
using Coordination.ZooKeeperFrontend.FourLetterWords;

namespace Coordination.Silo;

/// <summary>The lines that the silo prints when it has started.</summary>
internal static class StartupBanner
{
    public static void Print(IServiceProvider services)
    {
        var options = services.GetRequiredService<SiloOptions>();
        var figures = services.GetRequiredService<ServerMonitor>().MeasureSizes();
        string place = services.GetRequiredService<StoreMonitor>().Place;
        Console.WriteLine($"Coordination serves the ZooKeeper protocol on {options.ClientEndPoint}");
        Console.WriteLine($"  data     {place} ({figures.Znodes} znodes, zxid 0x{figures.Zxid:x})");
        if (options[KnownOptions.SecureClientPort] != 0)
            Console.WriteLine($"  TLS      {options.SecureClientEndPoint}");
        var (http, silo) = (options[KnownOptions.HttpAddress], options[KnownOptions.SiloAddress]);
        string scheme = options.Console.Tls is null ? "http" : "https";
        if (options.HttpPort != 0)
            Console.WriteLine(
                $"  health   {scheme}://{new IPEndPoint(http, options.HttpPort)}/healthz/ready, metrics at /metrics"
                + (options.Console.IsEnabled ? $", console at {options.Console.PathPrefix}/" : ""));
        if (options.HttpPort != 0 && options.Console.IsEnabled)
            Console.WriteLine($"  login    {DescribeLogin(services)}");
        string client = Reachable(options);
        Console.WriteLine($"  connect  zkCli.sh -server {client}   or   KazooClient('{client}')   or any ZooKeeper client");
        var gateway = options[KnownOptions.GatewayAddress];
        string[] orleans =
        [
            .. options.GatewayPort == 0 ? [] : new[] { $"clients {new IPEndPoint(gateway, options.GatewayPort)}" },
            .. options.SiloPort == 0 ? [] : new[] { $"silos {new IPEndPoint(silo, options.SiloPort)}" },
        ];
        if (orleans.Length > 0)
            Console.WriteLine($"  Orleans  {string.Join(", ", orleans)}");
    }

    // Output that is not a terminal ends in logs, which more people can read than may administer.
    private static string DescribeLogin(IServiceProvider services)
    {
        var links = services.GetRequiredService<ConsoleLinks>();
        if (Console.IsOutputRedirected)
            return $"{links.Command}   prints a link that logs in to the console";
        string link = links.Create(services.GetRequiredService<LocalSuperuser>().Identities, isForThisMachine: true);
        return $"{link}   works once, within ten minutes";
    }

    // Clients cannot connect to a wildcard address, so the example uses loopback unless an address is advertised.
    private static string Reachable(SiloOptions options)
    {
        var address = options[KnownOptions.ClientAddress];
        return options.PublishesClientAddress ? options.AdvertisedClientAddress
            : address.Equals(IPAddress.Any) || address.Equals(IPAddress.IPv6Any)
                ? $"{IPAddress.Loopback}:{options[KnownOptions.ClientPort]}"
            : options.AdvertisedClientAddress;
    }
}
