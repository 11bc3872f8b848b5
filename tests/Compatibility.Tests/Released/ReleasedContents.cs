using System.Formats.Tar;
using System.IO.Compression;
using System.Text.Json;

namespace Coordination.Compatibility.Tests.Released;

/// <summary>What a client of the released version read before the silo was killed; fill.py writes it.</summary>
internal sealed class ReleasedContents
{
    private ReleasedContents(JsonElement root)
    {
        var session = root.GetProperty("session");
        SessionId = session[0].GetInt64();
        Password = Convert.FromHexString(session[1].GetString()!);
        Znodes = root.GetProperty("tree").EnumerateObject().ToDictionary(znode => znode.Name, znode => ReadZnode(znode.Value));
    }

    /// <summary>The folder with the data of the released version.</summary>
    internal static string Folder { get; } = Path.Combine(RepositoryRoot.Path, "tests", "Compatibility.Tests", "Released", "Data");

    /// <summary>The session that was open when the silo was killed.</summary>
    internal long SessionId { get; }

    internal byte[] Password { get; }

    /// <summary>Every znode by its path, except the root and those below /zookeeper.</summary>
    internal IReadOnlyDictionary<string, ReleasedZnode> Znodes { get; }

    /// <summary>The ephemeral znodes of the session.</summary>
    internal IReadOnlyList<string> Ephemerals =>
        [.. Znodes.Where(znode => znode.Value.Stat.EphemeralOwner == SessionId).Select(znode => znode.Key)];

    internal static ReleasedContents Read(string name)
    {
        using var stream = OpenFile(name);
        using var document = JsonDocument.Parse(stream);
        return new ReleasedContents(document.RootElement);
    }

    /// <summary>Opens a compressed file of <see cref="Folder"/>.</summary>
    internal static Stream OpenFile(string name) =>
        new GZipStream(File.OpenRead(Path.Combine(Folder, name)), CompressionMode.Decompress);

    internal static async Task ExtractAsync(string name, TemporaryDirectory folder)
    {
        await using var archive = OpenFile(name);
        await TarFile.ExtractToDirectoryAsync(archive, folder.Path, overwriteFiles: false);
    }

    /// <summary>Checks that a silo has these znodes. A restore from a backup ends the session, which deletes its znodes.</summary>
    internal async Task ExpectAsync(SiloProcess silo, bool isRestored = false)
    {
        var ended = isRestored ? Ephemerals : [];
        await using var client = await RawZooKeeperClient.ConnectAsync(silo.ClientEndPoint);
        client.KeepAlive(TimeSpan.FromSeconds(1));
        await client.AuthenticateAsync("digest", "ops:secret");

        Assert.Equal(
            Znodes.Keys.Select(path => path.Split('/')[1]).Append("zookeeper").Distinct().Order(StringComparer.Ordinal),
            (await client.GetChildrenAsync("/")).Value.Order(StringComparer.Ordinal));
        foreach (var (path, expected) in Znodes)
        {
            if (ended.Contains(path))
            {
                Assert.Equal(ErrorCode.NoNode, (await client.ExistsAsync(path)).Error);
                continue;
            }
            var (data, stat) = (await client.GetDataAsync(path)).Value;
            var acl = (await client.GetAclAsync(path)).Value.Entries;
            Assert.True(
                expected.Data is null ? data is null : data is not null && expected.Data.AsSpan().SequenceEqual(data),
                $"the data of {path} has changed");
            int lost = ended.Count(ephemeral => ephemeral[..ephemeral.LastIndexOf('/')] == path);
            int children = expected.Stat.NumChildren - lost;
            var expectedStat = lost == 0 ? expected.Stat
                : expected.Stat with { NumChildren = children, Cversion = stat.Cversion, Pzxid = stat.Pzxid };
            Assert.Equal((path, expectedStat), (path, stat));
            Assert.Equal(expected.Acl, acl.OrderBy(entry => entry.Permissions));
        }
    }

    private static ReleasedZnode ReadZnode(JsonElement znode) => new(
        znode[0].ValueKind == JsonValueKind.Null ? null : Convert.FromHexString(znode[0].GetString()!),
        ReadStat(znode[1]),
        [.. znode[2].EnumerateArray().Select(entry =>
            new AclEntry((Permissions)entry[0].GetInt32(), entry[1].GetString()!, entry[2].GetString()!))]);

    private static Stat ReadStat(JsonElement stat) => new(
        Czxid: stat[0].GetInt64(),
        Mzxid: stat[1].GetInt64(),
        Ctime: stat[2].GetInt64(),
        Mtime: stat[3].GetInt64(),
        Version: stat[4].GetInt32(),
        Cversion: stat[5].GetInt32(),
        Aversion: stat[6].GetInt32(),
        EphemeralOwner: stat[7].GetInt64(),
        DataLength: stat[8].GetInt32(),
        NumChildren: stat[9].GetInt32(),
        Pzxid: stat[10].GetInt64());
}
