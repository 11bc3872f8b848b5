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
