using System.Net;

namespace Coordination.Compatibility.Tests.Moving.Models;

/// <summary>All znodes of a running server, as the superuser sees them.</summary>
internal static class ServerDump
{
    private const string Config = "/zookeeper/config";
    private const string Extensions = "/zookeeper/extensions";
    private const string QuotaUsage = "/zookeeper_stats";

    /// <summary>The option of both servers that defines the user super:secret.</summary>
    public static string[] SuperDigest { get; } = ["--super-digest", "super:lK75jTNcA+U9vtVEw5vB51mj/w4="];

    public static async Task<SortedDictionary<string, string>> ReadAsync(IPEndPoint server, string root = "/")
    {
        await using var client = await RawZooKeeperClient.ConnectAsync(server, new ConnectParameters { ReadOnly = true });
        Assert.True((await client.AuthenticateAsync("digest", "super:secret")).IsOk);
        var dump = new SortedDictionary<string, string>(StringComparer.Ordinal);
        string[] paths = [root];
        while (paths.Length > 0)
        {
            var level = await Task.WhenAll(paths.Select(path => ReadAsync(client, path)));
            foreach (var (path, text, _) in level.Where(static znode => znode.Path is not (Config or Extensions)))
                dump.Add(path, text);
            paths = [.. level.SelectMany(static znode => znode.Children)];
        }
        await client.CloseSessionAsync();
        return dump;
    }

    public static async Task ExpectAsync(SortedDictionary<string, string> expected, SiloProcess server)
    {
        var actual = await ReadAsync(server.ClientEndPoint);
        Assert.Equal(expected.Keys, actual.Keys);
        Assert.All(expected, znode => Assert.Equal(znode.Value, actual[znode.Key]));
    }

    private static async Task<(string Path, string Text, IEnumerable<string> Children)> ReadAsync(RawZooKeeperClient client, string path)
    {
        var reading = client.GetDataAsync(path);
        var readingAcl = client.GetAclAsync(path);
        var children = (await client.GetChildrenAsync(path)).Value;
        var (data, stat) = (await reading).Value;
        string acl = string.Join(' ', (await readingAcl).Value.Entries);
        // A silo has one more child there.
        if (path == "/zookeeper")
            stat = stat with { NumChildren = 0, Cversion = 0 };
        // Silos count the znodes of nested quotas differently.
        if (path.EndsWith(QuotaUsage, StringComparison.Ordinal))
            (data, stat) = ([], stat with { DataLength = 0 });
        string text = $"{stat} {acl} {(data is null ? "null" : Convert.ToHexString(data))}";
        return (path, text, children.Select(child => path == "/" ? $"/{child}" : $"{path}/{child}"));
    }
}
