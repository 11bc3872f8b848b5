using System.Diagnostics;
using System.Globalization;
using System.Net;

namespace Coordination.Testing;

/// <summary>A network namespace for each silo, with separate links to the database, the clients and the other silos. A link that is
/// cut drops all packets.</summary>
public sealed class SiloNetworks : IAsyncDisposable
{
    // The shared address space for carriers, which other networks of the machine rarely use.
    private const int FirstByte = 100;

    private static readonly Lazy<string?> s_whyNot = new(FindOutWhyNot);

    private readonly string _name = $"co{Environment.ProcessId % 100_000}";
    private readonly int _secondByte = ReserveRange();
    private readonly int _silos;

    private SiloNetworks(int silos) => _silos = silos;

    // Connects the silos to each other. It has no address at first, so the host is not connected to it.
    private string Bridge => $"{_name}b";

    /// <summary>The address range of all links.</summary>
    public string Range => RangeOf(_secondByte);

    /// <exception cref="SkipException">This user or this machine cannot create networks.</exception>
    public static async Task<SiloNetworks> MakeAsync(int silos)
    {
        if (s_whyNot.Value is { } reason)
            throw new SkipException(reason);
        var networks = new SiloNetworks(silos);
        try
        {
            Run("link", "add", networks.Bridge, "type", "bridge");
            Run("link", "set", "dev", networks.Bridge, "up");
            for (int silo = 0; silo < silos; silo++)
                networks.Make(silo);
            return networks;
        }
        catch
        {
            await networks.DisposeAsync();
            throw;
        }
    }

    /// <summary>Connects the test process to the silos, which an Orleans client needs.</summary>
    /// <returns>The address at which the silos reach it.</returns>
    public IPAddress JoinTestToSilos()
    {
        Run("address", "add", $"{AddressAmongSilos(_silos)}/24", "dev", Bridge);
        return IPAddress.Parse(AddressAmongSilos(_silos));
    }

    public string NamespaceOf(int silo) => $"{_name}n{silo}";

    public IPAddress ClientAddressOf(int silo) => IPAddress.Parse(Address(silo, 'c', 2));

    /// <summary>The address at which a silo reaches the database.</summary>
    public string DatabaseAddressOf(int silo) => Address(silo, 'd', 1);

    public IPAddress SiloAddressOf(int silo) => IPAddress.Parse(AddressAmongSilos(silo));

    public void CutFromDatabase(int silo) => Run("link", "set", "dev", Wire(silo, 'd'), "down");

    public void JoinToDatabase(int silo) => Run("link", "set", "dev", Wire(silo, 'd'), "up");

    public void CutFromClients(int silo) => Run("link", "set", "dev", Wire(silo, 'c'), "down");

    public void JoinToClients(int silo) => Run("link", "set", "dev", Wire(silo, 'c'), "up");

    public void CutFromSilos(int silo) => Run("link", "set", "dev", Wire(silo, 's'), "down");

    public void JoinToSilos(int silo) => Run("link", "set", "dev", Wire(silo, 's'), "up");

    /// <summary>Limits what a silo sends to all other silos together, with a queue of 20 ms. Further packets are dropped.</summary>
    public void Narrow(int silo, int kilobitsPerSecond) =>
        Shape(silo, "wires", "replace", "tbf", "rate", $"{kilobitsPerSecond}kbit", "burst", "128kb", "latency", "20ms");

    public void Widen(int silo) => Shape(silo, "wires", "delete");

    /// <summary>Limits what a silo sends to all clients together, with a queue of half a second.</summary>
    public void NarrowToClients(int silo, int megabitsPerSecond) =>
        Shape(silo, "wirec", "replace", "tbf", "rate", $"{megabitsPerSecond}mbit", "burst", "1mb", "latency", "500ms");

    /// <summary>The bytes that a silo has sent to the other silos, with the headers of their packets.</summary>
    public long BytesSentBy(int silo) =>
        long.Parse(File.ReadAllText($"/sys/class/net/{Wire(silo, 's')}/statistics/rx_bytes"), CultureInfo.InvariantCulture);

    /// <summary>Drops what a silo sends to the other silos for some time, except from and to some ports.</summary>
    public async Task FilterAsync(int silo, IEnumerable<int> openPorts, Task duration)
    {
        // A later rule has precedence.
        string[][] rules =
        [
            ["to", $"{AddressAmongSilos(-1)}/24", "ipproto", "tcp", "blackhole"],
            .. openPorts.SelectMany(static port => new string[][]
            {
                ["ipproto", "tcp", "sport", $"{port}", "lookup", "main"], ["ipproto", "tcp", "dport", $"{port}", "lookup", "main"],
            }),
        ];
        foreach (string[] rule in rules)
            Run(["-n", NamespaceOf(silo), "rule", "add", .. rule]);
        await duration.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        foreach (string[] rule in rules)
            Run(["-n", NamespaceOf(silo), "rule", "delete", .. rule]);
    }

    public ValueTask DisposeAsync()
    {
        for (int silo = 0; silo < _silos; silo++)
        {
            // This also deletes the links. Errors are ignored, since the creation may be incomplete.
            TryRun("netns", "delete", NamespaceOf(silo));
            TryRun("link", "delete", Wire(silo, 'c'));
            TryRun("link", "delete", Wire(silo, 'd'));
            TryRun("link", "delete", Wire(silo, 's'));
        }
        TryRun("link", "delete", Bridge);
        TryRun("route", "delete", "unreachable", Range);
        return ValueTask.CompletedTask;
    }

    private static string RangeOf(int secondByte) => $"{FirstByte}.{secondByte}.0.0/16";

    // Only one test can add the route. It also keeps the packets for a link that is cut from taking the machine's default route.
    private static int ReserveRange() =>
        Enumerable.Range(64, 64).Shuffle().First(static second => TryRun("route", "add", "unreachable", RangeOf(second)) is null);

    private static string? FindOutWhyNot()
    {
        string name = $"co{Environment.ProcessId % 100_000}t";
        try
        {
            string? error = TryRun("netns", "add", name) ?? TryRun(
                "link", "add", name, "type", "veth", "peer", "name", "w", "netns", name);
            TryRun("netns", "delete", name);
            return error is null ? null : $"no network namespaces can be made here: {error.Trim()}";
        }
        catch (System.ComponentModel.Win32Exception e)
        {
            return $"the program ip is missing: {e.Message}";
        }
    }

    private static void Run(params string[] arguments)
    {
        if (TryRun(arguments) is { } error)
            throw new InvalidOperationException($"ip {string.Join(' ', arguments)}: {error}");
    }

    // Returns the error message; null on success.
    private static string? TryRun(params string[] arguments) =>
        ChildProcess.Run(new ProcessStartInfo("ip", arguments)) is (not 0, var error) ? error : null;

    private void Shape(int silo, string device, string verb, params string[] queue) =>
        Run(["netns", "exec", NamespaceOf(silo), "tc", "qdisc", verb, "dev", device, "root", .. queue]);

    private void Make(int silo)
    {
        string name = NamespaceOf(silo);
        Run("netns", "add", name);
        Run("-n", name, "link", "set", "dev", "lo", "up");
        foreach (char end in "cds")
        {
            Run("link", "add", Wire(silo, end), "type", "veth", "peer", "name", $"wire{end}", "netns", name);
            if (end == 's')
                Run("link", "set", "dev", Wire(silo, end), "master", Bridge);
            else
                Run("address", "add", $"{Address(silo, end, 1)}/24", "dev", Wire(silo, end));
            string address = end == 's' ? AddressAmongSilos(silo) : Address(silo, end, 2);
            Run("-n", name, "address", "add", $"{address}/24", "dev", $"wire{end}");
            Run("-n", name, "link", "set", "dev", $"wire{end}", "up");
            Run("link", "set", "dev", Wire(silo, end), "up");
        }
    }

    private string AddressAmongSilos(int silo) => $"{FirstByte}.{_secondByte}.0.{1 + silo}";

    private string Wire(int silo, char end) => $"{_name}{end}{silo}";

    private string Address(int silo, char end, int last) => $"{FirstByte}.{_secondByte}.{(end == 'c' ? 1 : 129) + silo}.{last}";
}
