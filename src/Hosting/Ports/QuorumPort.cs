using System.Net;
using System.Net.Sockets;
using Coordination.Ensemble.Servers;
using Coordination.Hosting.Options;

namespace Coordination.Hosting.Ports;

/// <summary>The port on which a server of an ensemble accepts the other servers.</summary>
internal static class QuorumPort
{
    /// <exception cref="OptionException">The server cannot listen there.</exception>
    public static Socket Listen(SiloOptions options, EnsembleServer self) =>
        Open(options, self, self.Port, static socket => socket.Listen());

    /// <summary>Binds the port without listening, which would keep a ZooKeeper server from becoming the leader.</summary>
    /// <param name="options">The options.</param>
    /// <param name="self">This server.</param>
    /// <param name="isHeld">Whether the server that the silo replaces can have the port, so that only the address counts.</param>
    /// <inheritdoc cref="Listen" path="/exception"/>
    public static void ExpectFree(SiloOptions options, EnsembleServer self, bool isHeld) =>
        Open(options, self, isHeld ? 0 : self.Port, static _ => { }).Dispose();

    // A name can stand for an address that is translated, or that changes.
    public static IPAddress AddressOf(SiloOptions options, EnsembleServer self) =>
        IsAddressSet(options) ? options[KnownOptions.EnsembleAddress]
        : IPAddress.TryParse(self.Host, out var literal) ? literal
        : self.IsLoopback ? IPAddress.Loopback
        : Socket.OSSupportsIPv6 ? IPAddress.IPv6Any : IPAddress.Any;

    private static bool IsAddressSet(SiloOptions options) => KnownOptions.EnsembleAddress.Text(options.Values) is not null;

    private static Socket Open(SiloOptions options, EnsembleServer self, int port, Action<Socket> use)
    {
        bool isAddressSet = IsAddressSet(options);
        var address = AddressOf(options, self);
        Socket? socket = null;
        try
        {
            socket = ServerSocket.BoundTo(new IPEndPoint(address, port));
            use(socket);
            return socket;
        }
        catch (SocketException failure)
        {
            socket?.Dispose();
            string option = isAddressSet ? "--ensemble-address" : "--ensemble";
            string place = isAddressSet ? $"{new IPEndPoint(address, self.Port)}" : self.Address;
            throw new OptionException($"{option}: server {self.Id} cannot listen on {place}: {failure.Message}");
        }
    }
}
