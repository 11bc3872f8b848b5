using System.Net.Sockets;
using System.Security.Cryptography;
using Coordination.Compatibility.Tests.Moving.Models;

namespace Coordination.Compatibility.Tests.Moving.Servers;

/// <summary>Runs <c>coordination migrate</c>.</summary>
internal static class Migrate
{
    /// <summary>A silo that deletes no container by itself.</summary>
    public static SiloOptions Silo => new() { Arguments = [.. ServerDump.SuperDigest, "--container-check-interval", "100000000"] };

    public static async Task<ToolRun> ExpectAsync(int exitCode, SiloProcess? silo, params string[] arguments)
    {
        var run = await ToolRun.RunAsync(silo?.HostAndPort ?? "", ["migrate", .. arguments]);
        Assert.True(run.ExitCode == exitCode, $"exit code {run.ExitCode}: {run.Text}{run.Error}\n{silo?.Output}");
        return run;
    }

    public static SiloProcess Follow(ZooKeeperEnsemble ensemble) => SiloProcess.Launch(Silo with
    {
        Program = () => ToolRun.StartInfo("", "migrate", "follow", ensemble.ConnectionString),
        Arguments = [.. Silo.Arguments, "--zookeeper-passwords", "true"],
    });

    /// <summary>Waits until a follower has all that a server has now.</summary>
    public static async Task CatchUpAsync(SiloProcess follower, SiloProcess server)
    {
        long zxid = await ReadZxidAsync(server);
        Assert.True(zxid > 0);
        await Wait.UntilAsync(async () => follower.HasExited || await ReadZxidAsync(follower) >= zxid);
        Assert.False(follower.HasExited, follower.Output);
    }

    /// <summary>The names and checksums of all files in folders.</summary>
    public static string[] Fingerprint(params IEnumerable<string> folders) =>
    [
        .. folders.SelectMany(static folder => Directory.GetFiles(folder, "*", SearchOption.AllDirectories)).Order()
            .Select(static file => $"{file} {Convert.ToHexString(SHA256.HashData(File.ReadAllBytes(file)))}"),
    ];

    /// <summary>Attaches the session of a client to another server.</summary>
    public static async Task<RawZooKeeperClient> MoveAsync(RawZooKeeperClient client, SiloProcess server)
    {
        var moved = await RawZooKeeperClient.ConnectAsync(
            server.ClientEndPoint,
            new ConnectParameters { SessionId = client.SessionId, Password = client.Password, LastZxidSeen = client.LastZxidSeen });
        moved.KeepAlive(TimeSpan.FromSeconds(1));
        return moved;
    }

    /// <summary>Opens a session with an ephemeral znode.</summary>
    public static async Task<RawZooKeeperClient> HoldAsync(SiloProcess server, string path)
    {
        var client = await RawZooKeeperClient.ConnectAsync(server.ClientEndPoint);
        client.KeepAlive(TimeSpan.FromSeconds(1));
        Assert.True((await client.CreateAsync(path, [1], CreateMode.Ephemeral)).IsOk);
        return client;
    }

    private static async Task<long> ReadZxidAsync(SiloProcess server)
    {
        try
        {
            string text = await FourLetterWord.AskAsync(server.ClientEndPoint, "srvr", Wait.Timeout);
            return text.Split("Zxid: ") is [_, var rest] ? Convert.ToInt64(rest.Split('\n')[0], 16) : -1;
        }
        catch (Exception e) when (e is SocketException or IOException)
        {
            // A follower starts again with each snapshot.
            return -1;
        }
    }
}
