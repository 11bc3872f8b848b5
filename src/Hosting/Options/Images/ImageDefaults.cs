using System.Net;

namespace Coordination.Hosting.Options.Images;

/// <summary>The defaults of our image. They override the settings files, but not a zoo.cfg.</summary>
/// <param name="container">The container of our image.</param>
/// <param name="given">The settings of the environment and the command line.</param>
internal sealed class ImageDefaults(Container container, IReadOnlyList<OptionSetting> given)
{
    private const int HttpPort = 8080;

    /// <summary>Tells the image's health check the HTTP port of a zoo.cfg, which no variable has.</summary>
    /// <remarks>A port that is not set can belong to another silo until this one has opened it. The check must not ask that one,
    /// so it gets the port 0 meanwhile.</remarks>
    public static void PublishHttpPort(Container container, SiloOptions options, bool isOpen, Action<string> report)
    {
        if (container["SILO_HEALTH_FILE"] is not { } path)
            return;
        bool isNeeded = options[KnownOptions.ZooCfg] is not null && options.HttpPort != 0;
        bool isCertain = isOpen || KnownOptions.HttpPort.Text(options.Values) is not null;
        var address = options[KnownOptions.HttpAddress];
        var endPoint = new IPEndPoint(
            address.Equals(IPAddress.Any) || address.Equals(IPAddress.IPv6Any) ? IPAddress.Loopback : address, options.HttpPort);
        try
        {
            // A container keeps the file when it starts again.
            if (File.Exists(path))
                File.Delete(path);
            if (isNeeded)
                File.WriteAllText(path, $"{(isCertain ? endPoint : new IPEndPoint(endPoint.Address, 0))}\n");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            if (isOpen && !endPoint.Equals(new IPEndPoint(IPAddress.Loopback, HttpPort)))
                report($"for the health check, set COORDINATION_HTTP_ADDRESS and COORDINATION_HTTP_PORT: {e.Message}");
        }
    }

    public void AddVolume(OptionValues values)
    {
        if (!container.Has(VariableOf(KnownOptions.DataDir)))
            values.FirstRelease.TryAdd(KnownOptions.DataDir.Name, container.Volume);
        Add(values, KnownOptions.DataDir, container.Volume!);
    }

    /// <summary>Adds the defaults of a silo without a zoo.cfg.</summary>
    public void AddPorts(OptionValues values)
    {
        Add(values, KnownOptions.ClientAddress, ZooCfgOptions.AllAddresses);
        // A port that is set does not move away from the health check where it is in use.
        Add(values, KnownOptions.HttpPort, $"{HttpPort}");
    }

    /// <summary>Adds a port for the health check to a zoo.cfg. If its AdminServer is off, only the container reaches it.</summary>
    public void AddPorts(ZooCfgOptions zooCfg, OptionValues values)
    {
        // For Java, this address includes IPv6, which BusyBox prefers for localhost.
        if (zooCfg[KnownOptions.ClientAddress] == "0.0.0.0")
            zooCfg[KnownOptions.ClientAddress] = ZooCfgOptions.AllAddresses;
        if (zooCfg[KnownOptions.HttpPort] is not (null or "0") || IsGiven(KnownOptions.HttpPort)
            || values.Current.ContainsKey(KnownOptions.HttpPort.Name))
        {
            return;
        }
        if (zooCfg[KnownOptions.HttpPort] == "0" && !values.Current.ContainsKey(KnownOptions.HttpAddress.Name))
        {
            zooCfg[KnownOptions.HttpAddress] = $"{IPAddress.Loopback}";
            zooCfg[KnownOptions.Console] ??= "false";
            zooCfg[KnownOptions.HttpTls] = "false";
        }
        // ZooKeeper's servers also start if they share a network, and only one of them gets the default port.
        zooCfg[KnownOptions.HttpPort] = null;
    }

    private static string VariableOf(Option option) => $"COORDINATION_{option.Name.ToUpperInvariant().Replace('-', '_')}";

    // An empty variable removes the default, as `docker run -e NAME=` does with a variable of an image.
    private bool IsGiven(Option option) => container.Has(VariableOf(option))
        || given.Any(setting => setting.Option == option.Name && OptionValues.Clean(setting.Value).Length > 0);

    private void Add(OptionValues values, Option option, string value)
    {
        if (!IsGiven(option))
            values.Add("the image", [new OptionSetting(option.Name, option.Name, value, IsKnownToFirstRelease: true)]);
    }
}
