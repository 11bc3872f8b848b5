using System.Reflection.PortableExecutable;

namespace Coordination.Cluster.Tests.Upgrading;

/// <summary>Builds the latest release, unless it is in the cache.</summary>
public sealed class ReleasedBuildTests
{
    [Fact]
    [Trait("Length", "long")]
    public async Task Latest_release_reports_its_version()
    {
        var silo = BuiltProgram.StartInfo((await ReleasedVersion.LatestAsync()).SiloAssembly);
        silo.ArgumentList.Add("--version");
        Assert.Contains("-coordination-0.8.0", await ClientProgram.RunAsync(silo, "dotnet-sdk-11.0", Wait.Timeout));
    }

    [Fact]
    [Trait("Length", "long")]
    public async Task Latest_release_is_compiled_ahead_of_time()
    {
        string folder = Path.GetDirectoryName((await ReleasedVersion.LatestAsync()).SiloAssembly)!;
        using var server = new PEReader(File.OpenRead(Path.Combine(folder, "Coordination.Server.dll")));
        Assert.NotEqual(0, server.PEHeaders.CorHeader!.ManagedNativeHeaderDirectory.Size);
    }
}
