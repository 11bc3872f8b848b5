using System.Formats.Tar;
using System.IO.Compression;
using System.Text.Json;
using Coordination.Compatibility.Tests.Moving.Servers;

namespace Coordination.Compatibility.Tests.Moving;

/// <summary>The files of older ZooKeeper servers, which Data/fill.py filled before they were killed.</summary>
[Trait("Length", "long")]
public sealed class OlderVersionTests
{
    [Theory]
    [InlineData("3.4.14")]
    [InlineData("3.5.10")]
    public async Task Import_has_all_znodes_and_the_session(string version)
    {
        using var folder = new TemporaryDirectory();
        string archive = Path.Combine(RepositoryRoot.Path, "tests", "Compatibility.Tests", "Moving", "Data", $"{version}.tgz");
        await using (var files = new GZipStream(File.OpenRead(archive), CompressionMode.Decompress))
            await TarFile.ExtractToDirectoryAsync(files, folder.Path, overwriteFiles: false);
        var expected = JsonSerializer.Deserialize<Contents>(await File.ReadAllTextAsync(folder.Combine("contents.json")))!;

        var import = await Migrate.ExpectAsync(0, null, "import", folder.Path, "--data-dir", folder.Combine("data"));
        Assert.DoesNotContain("warning", import.Error);
        await using var silo = await SiloProcess.StartAsync(Migrate.Silo with { DataDirectory = folder.Combine("data") });
        await using var owner = await RawZooKeeperClient.ConnectAsync(
            silo.ClientEndPoint,
            new ConnectParameters { SessionId = expected.Session, Password = Convert.FromHexString(expected.Password) });
        Assert.True((await owner.AuthenticateAsync("digest", "ops:secret")).IsOk);

        Assert.Equal(["/early", "/late"], (await owner.GetEphemeralsAsync("/")).Value.Order());
        var actual = new Dictionary<string, string>();
        foreach (string name in (await owner.GetChildrenAsync("/")).Value.Where(static name => name != "zookeeper"))
            await ReadAsync(owner, $"/{name}", actual);
        Assert.Equal(expected.Znodes, actual);
    }

    // In the format of fill.py.
    private static async Task ReadAsync(RawZooKeeperClient client, string path, Dictionary<string, string> znodes)
    {
        var (data, stat) = (await client.GetDataAsync(path)).Value;
        var acl = (await client.GetAclAsync(path)).Value.Entries
            .Select(static entry => $"{(int)entry.Permissions}:{entry.Scheme}:{entry.Id}");
        znodes[path] = $"{stat.Czxid} {stat.Mzxid} {stat.Ctime} {stat.Mtime} {stat.Version} {stat.Cversion} {stat.Aversion} "
            + $"{stat.EphemeralOwner} {stat.DataLength} {stat.NumChildren} {stat.Pzxid} {string.Join(' ', acl)} "
            + (data is null ? "null" : Convert.ToHexString(data));
        foreach (string child in (await client.GetChildrenAsync(path)).Value)
            await ReadAsync(client, $"{path}/{child}", znodes);
    }

    private sealed record Contents(long Session, string Password, Dictionary<string, string> Znodes);
}
