using System.Reflection.PortableExecutable;

namespace Coordination.Cluster.Tests.Upgrading;

/// <summary>Builds the released versions, unless they are in the cache.</summary>
public sealed class ReleasedBuildTests
{
    [Fact]
    [Trait("Length", "long")]
    public async Task Latest_release_reports_its_version() => await ExpectAsync(await ReleasedVersion.LatestAsync(), "0.6.0");

    [Fact]
    [Trait("Length", "long")]
    public async Task Latest_release_is_compiled_ahead_of_time()
    {
        string folder = Path.GetDirectoryName((await ReleasedVersion.LatestAsync()).SiloAssembly)!;
        using var server = new PEReader(File.OpenRead(Path.Combine(folder, "Coordination.Server.dll")));
        Assert.NotEqual(0, server.PEHeaders.CorHeader!.ManagedNativeHeaderDirectory.Size);
    }

    [Fact]
    [Trait("Length", "release")]
    [Trait("Part", "upgrades")]
    public async Task Older_releases_report_their_versions()
    {
        await ExpectAsync(await ReleasedVersion.FirstAsync(), "0.1.0");
        await ExpectAsync(await ReleasedVersion.SecondAsync(), "0.1.0");
        await ExpectAsync(await ReleasedVersion.ThirdAsync(), "0.2.0");
        await ExpectAsync(await ReleasedVersion.FourthAsync(), "0.3.0");
        await ExpectAsync(await ReleasedVersion.FifthAsync(), "0.4.0");
        await ExpectAsync(await ReleasedVersion.SixthAsync(), "0.5.0");
    }

    private static async Task ExpectAsync(ReleasedVersion released, string version)
    {
        var silo = BuiltProgram.StartInfo(released.SiloAssembly);
        silo.ArgumentList.Add("--version");
        Assert.Contains($"-coordination-{version}", await ClientProgram.RunAsync(silo, "dotnet-sdk-10.0", Wait.Timeout));
    }
}
