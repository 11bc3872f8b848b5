using System.Net;
using System.Net.Sockets;
using Coordination.Hosting.Options;
using Coordination.Hosting.Ports;

namespace Coordination.Hosting.Switching;

/// <summary>Keeps ZooKeeper from its client ports until the silo serves. See
/// <see cref="Ensemble.Switching.SwitchRules.HoldsPorts"/>.</summary>
/// <remarks>The sockets are bound, but do not listen: a client then tries another server at once, and no probe passes. On Linux,
/// they stay bound beside the silo's own listeners, which change when it stops waiting. Elsewhere, the first listener takes
/// them.</remarks>
internal sealed class HeldPorts : IDisposable
{
    // Linux's numbers. .NET can set the two options only together.
    private const int SocketLevel = 1;
    private const int ReuseAddress = 2;
    private const int ReusePort = 15;

    private readonly Lock _lock = new();
    private readonly Dictionary<EndPoint, Socket> _held = [];

    /// <exception cref="OptionException">A client port of the silo is in use.</exception>
    public void Hold(ZooCfgOptions zooCfg, SiloOptions options)
    {
        foreach (var endPoint in ((IPEndPoint[])[options.ClientEndPoint, options.SecureClientEndPoint]).Distinct())
        {
            if (TryHold(endPoint) is { } failure)
                throw new OptionException($"cannot take the client port {endPoint}: {failure.Message}. Stop ZooKeeper first");
        }
        // They differ if options override them. The silo does not need them, and ZooCfgStart finds a ZooKeeper that has them.
        TryHold(Read(KnownOptions.ClientAddress, KnownOptions.ClientPort));
        TryHold(Read(KnownOptions.SecureClientAddress, KnownOptions.SecureClientPort));

        IPEndPoint Read(Option address, Option port) => new(
            IPAddress.TryParse(zooCfg[address], out var parsed) ? parsed : IPAddress.Any,
            ushort.TryParse(zooCfg[port], out ushort number) ? number : 0);
    }

    /// <summary>Returns a socket for a listener of this silo, which disposes it; null if the end point is not held.</summary>
    public Socket? Take(EndPoint endPoint)
    {
        lock (_lock)
        {
            if (!OperatingSystem.IsLinux())
                return _held.Remove(endPoint, out var held) ? held : null;
            return _held.ContainsKey(endPoint) ? ListenBeside((IPEndPoint)endPoint) : null;
        }
    }

    public void Dispose()
    {
        lock (_lock)
        {
            foreach (var socket in _held.Values)
                socket.Dispose();
            _held.Clear();
        }
    }

    private static void Set(Socket socket, int option, bool isOn) =>
        socket.SetRawSocketOption(SocketLevel, option, BitConverter.GetBytes(isOn ? 1 : 0));

    private static Socket ListenBeside(IPEndPoint endPoint)
    {
        var socket = ServerSocket.BoundTo(endPoint, static unbound => Set(unbound, ReusePort, isOn: true));
        try
        {
            socket.Listen(ListenEndpoints.Backlog);
            // No other program may receive a share of the clients.
            Set(socket, ReusePort, isOn: false);
            return socket;
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    private SocketException? TryHold(IPEndPoint endPoint)
    {
        // Linux can allow a second binding of a held port, and rejects only the listening then.
        if (endPoint.Port == 0 || _held.ContainsKey(endPoint))
            return null;
        try
        {
            var socket = ServerSocket.BoundTo(endPoint);
            lock (_lock)
                _held.Add(endPoint, socket);
            // Binding needs ReuseAddress while ZooKeeper's last connections linger. But with it, ZooKeeper could listen beside this
            // socket. Without it, only a socket with ReusePort can, which ZooKeeper never sets.
            if (OperatingSystem.IsLinux())
            {
                Set(socket, ReuseAddress, isOn: false);
                Set(socket, ReusePort, isOn: true);
            }
            return null;
        }
        catch (SocketException failure)
        {
            return failure;
        }
    }
}
