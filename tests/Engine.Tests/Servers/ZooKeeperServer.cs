using System.Net.Sockets;
using Coordination.Testing.RawProtocol;

namespace Coordination.Engine.Tests.Servers;

/// <summary>Starts an Apache ZooKeeper server with an empty data directory.</summary>
internal sealed class ZooKeeperServer : IServer
{
    private static readonly TimeSpan s_probeTimeout = TimeSpan.FromMilliseconds(200);

    private readonly SiloProcess _process = Task.Run(StartAsync).GetAwaiter().GetResult();
    private readonly List<ZooKeeperConnection> _connections = [];

    public IConnection Open()
    {
        var connection = ZooKeeperConnection.Connect(_process.ClientEndPoint, 0, new byte[16])!;
        _connections.Add(connection);
        return connection;
    }

    public IConnection? Attach(IConnection last, bool hasPassword)
    {
        byte[] password = hasPassword ? ((ZooKeeperConnection)last).Password : new byte[16];
        var connection = ZooKeeperConnection.Connect(_process.ClientEndPoint, last.SessionId, password);
        if (connection is null)
            return null;
        // The server has closed the previous connection.
        last.Drop();
        _connections.Add(connection);
        return connection;
    }

    public void Dispose()
    {
        foreach (var connection in _connections)
            connection.Drop();
        Task.Run(() => _process.DisposeAsync().AsTask()).GetAwaiter().GetResult();
    }

    private static async Task<SiloProcess> StartAsync()
    {
        var process = SiloProcess.Launch(new SiloOptions
        {
            Command = ApacheZooKeeper.Command,
            // The super user's password is "test", as in kazoo's test harness.
            Arguments = ["--super-digest", "super:D/InIHSb7yEEbrWz8b9l71RjZJU="],
        });
        try
        {
            await Wait.UntilAsync(ServesAsync, () => $"ZooKeeper does not start:\n{process.Output}");
            return process;
        }
        catch
        {
            await process.DisposeAsync();
            throw;
        }

        // A connection that arrives while ZooKeeper starts may get no response, hence the short timeout.
        async Task<bool> ServesAsync()
        {
            Assert.False(process.HasExited, process.Output);
            try
            {
                return (await FourLetterWord.AskAsync(process.ClientEndPoint, "srvr", s_probeTimeout)).Contains("Mode: standalone");
            }
            catch (Exception failure) when (
                failure is IOException or SocketException or TimeoutException or OperationCanceledException
                    or ConnectionLostException)
            {
                return false;
            }
        }
    }
}
