using System.Net;
using System.Runtime.Versioning;
using System.Text;
using Coordination.Inspection.Control;

namespace Coordination.ZooKeeperFrontend.Tests.Security;

/// <summary>The file of the local superuser. Tool.Tests has its use by the tool.</summary>
[SupportedOSPlatform("linux")]
public sealed class SuperuserFileTests : IDisposable
{
    private readonly TemporaryDirectory _folder = new();

    [LinuxFact]
    public void File_names_only_its_own_addresses_of_this_machine()
    {
        var file = new SuperuserFile("local:x", [IPEndPoint.Parse("0.0.0.0:2181"), IPEndPoint.Parse("192.0.2.1:2281")]);
        string[] targets = ["127.0.0.2:2181", "127.0.0.1:2281", "[::1]:2181", "192.0.2.1:2181", "192.0.2.1:2281"];
        Assert.Equal(
            ["127.0.0.2:2181"],
            targets.Select(IPEndPoint.Parse).Where(one => file.Names(one.Address, one.Port)).Select(static one => $"{one}"));
    }

    [LinuxFact]
    public async Task Damaged_public_and_abandoned_files_are_ignored()
    {
        using var written = new SuperuserFile("local:x", [IPEndPoint.Parse("[::1]:2181")]).Create(_folder.Path);
        Assert.Equal("local:x", SuperuserFile.TryRead(written.Name)!.Login);
        string text = await File.ReadAllTextAsync(written.Name);
        Assert.Null(SuperuserFile.Parse(text.Replace("net:[", "net:[1")));
        var random = new Random(1);
        for (int i = 0; i < 10_000; i++)
        {
            byte[] damaged = Encoding.UTF8.GetBytes(text)[..random.Next(1, text.Length + 1)];
            damaged[random.Next(damaged.Length)] = (byte)random.Next(256);
            Assert.True(SuperuserFile.Parse(Encoding.UTF8.GetString(damaged)) is null or { EndPoints.Count: <= 2 });
        }

        File.Copy(written.Name, _folder.Combine($"{SuperuserFile.Prefix}abandoned"));
        string pipe = _folder.Combine($"{SuperuserFile.Prefix}pipe");
        ChildProcess.Expect("mkfifo", "-m", "600", pipe);
        Assert.Equal([written.Name], SuperuserFile.ListLive(_folder.Path));
        Assert.Null(SuperuserFile.TryRead(pipe));
        File.SetUnixFileMode(written.Name, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.OtherRead);
        Assert.Null(SuperuserFile.TryRead(written.Name));
    }

    public void Dispose() => _folder.Dispose();
}
