using System.Net;
using System.Text;
using Coordination.Testing.RawProtocol;

namespace Coordination.Tool.Tests;

/// <summary>Prepares and checks znodes. The tests run the program only for what they test, because each start takes a quarter of a
/// second of CPU time.</summary>
internal static class DataTesting
{
    private static readonly AclEntry[] s_open = [.. AclEntry.OpenUnsafe];

    public static Task<RawZooKeeperClient> ConnectAsync(string server) => RawZooKeeperClient.ConnectAsync(IPEndPoint.Parse(server));

    /// <summary>Creates znodes. The data of each is its name.</summary>
    public static async Task CreateAsync(string server, params string[] paths)
    {
        await using var client = await ConnectAsync(server);
        foreach (string path in paths)
            Assert.True((await client.CreateAsync(path, Encoding.UTF8.GetBytes(path[(path.LastIndexOf('/') + 1)..]))).IsOk, path);
    }

    /// <summary>Creates a znode for which everyone has certain permissions.</summary>
    public static async Task CreateAsync(string server, string path, byte[] data, Permissions permissions = Permissions.All)
    {
        await using var client = await ConnectAsync(server);
        Assert.True((await client.CreateAsync(path, data, acl: [new(permissions, "world", "anyone")])).IsOk, path);
    }

    /// <summary>Changes the permissions that everyone has.</summary>
    public static async Task SetPermissionsAsync(string server, string path, Permissions permissions)
    {
        await using var client = await ConnectAsync(server);
        Assert.True((await client.SetAclAsync(path, [new(permissions, "world", "anyone")])).IsOk, path);
    }

    public static async Task DeleteAsync(string server, string path)
    {
        await using var client = await ConnectAsync(server);
        Assert.True((await client.DeleteAsync(path)).IsOk, path);
    }

    /// <summary>Deletes a znode and its descendants if it exists.</summary>
    public static async Task DeleteTreeAsync(string server, string path)
    {
        await using var client = await ConnectAsync(server);
        await DeleteAsync(path);

        async Task DeleteAsync(string znode)
        {
            if (await client.GetChildrenAsync(znode) is not { IsOk: true, Value: var children })
                return;
            foreach (string child in children)
                await DeleteAsync($"{znode}/{child}");
            Assert.True((await client.DeleteAsync(znode)).IsOk, znode);
        }
    }

    /// <summary>Reads a znode and its descendants: a line with the path, the data and the permissions of everyone if they are not
    /// all. Empty if it does not exist.</summary>
    public static async Task<string> ReadAsync(string server, string path)
    {
        await using var client = await ConnectAsync(server);
        var lines = new StringBuilder();
        if ((await client.ExistsAsync(path)).IsOk)
            await AddAsync(path);
        return lines.ToString();

        async Task AddAsync(string znode)
        {
            var data = (await client.GetDataAsync(znode)).Value.Data;
            var acl = (await client.GetAclAsync(znode)).Value.Entries;
            lines.Append($"{znode} {Encoding.UTF8.GetString(data ?? [])}");
            if (!acl.SequenceEqual(s_open))
                lines.Append($" {string.Join(' ', acl.Select(static entry => $"{entry.Scheme}:{entry.Id}:{entry.Permissions}"))}");
            lines.Append('\n');
            foreach (string child in (await client.GetChildrenAsync(znode)).Value.Order(StringComparer.Ordinal))
                await AddAsync($"{znode}/{child}");
        }
    }

    /// <summary>Waits until a lock has a number of holders and waiting clients.</summary>
    public static async Task WaitForContendersAsync(string server, string path, int count)
    {
        await using var client = await ConnectAsync(server);
        await Wait.UntilAsync(
            async () =>
                await client.GetChildrenAsync(path) is { IsOk: true, Value: var names } && names.Count(IsContender) == count,
            $"{count} contenders for {path}");
    }

    /// <summary>Deletes the znode of the client that holds a lock.</summary>
    public static async Task RemoveHolderAsync(string server, string path)
    {
        await using var client = await ConnectAsync(server);
        string holder = (await client.GetChildrenAsync(path)).Value.Where(IsContender).MinBy(static name => name[^10..])!;
        Assert.True((await client.DeleteAsync($"{path}/{holder}")).IsOk);
    }

    public static void Expect(int exitCode, ToolRun run) =>
        Assert.True(run.ExitCode == exitCode, $"exit code {run.ExitCode} instead of {exitCode}: {run.Error}");

    // <prefix>lock-<number>, <prefix>latch-<number>
    private static bool IsContender(string name) => name.Contains("lock-") || name.Contains("latch-");
}
