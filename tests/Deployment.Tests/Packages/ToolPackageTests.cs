namespace Coordination.Deployment.Tests.Packages;

[Trait("Length", "release")]
[Trait("Part", "packages")]
[Collection(PackagesCollection.Name)]
public sealed class ToolPackageTests(PackedLibraries packages)
{
    [Fact]
    public async Task Package_installs_a_tool_that_runs()
    {
        string folder = Directory.CreateDirectory(Path.Combine(packages.Machine.Folder, "with-tool")).FullName;
        string output = await packages.Machine.RunWithNewPackagesAsync(
            folder, $"dotnet tool install --tool-path tools --source '{packages.Folder}' Coordination.Tool\ntools/coordination --help");
        Assert.Contains("Usage: coordination COMMAND [options]", output);
    }
}
