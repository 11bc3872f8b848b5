using System.Diagnostics;

namespace Coordination.Deployment.Tests.Packages;

/// <summary>The step of the release workflow that publishes, with a stand-in for GitHub's tool.</summary>
public sealed class ReleaseWorkflowTests
{
    [Theory]
    [InlineData("v1.2.3", "--prerelease=false")]
    [InlineData("v1.2.3-rc.1", "--prerelease=true")]
    public async Task Tag_decides_whether_the_release_is_a_prerelease(string tag, string flag)
    {
        string workflow = await File.ReadAllTextAsync(Path.Combine(RepositoryRoot.Path, ".github/workflows/release.yml"));
        var steps = DeploymentTests.Parse(workflow).Single()["jobs"]!["publish"]!["steps"]!.AsArray();
        string script = $"{steps.Single(static step => $"{step!["name"]}" == "Create the release")!["run"]}";
        using var folder = new TemporaryDirectory();
        var shell = new ProcessStartInfo("bash", ["-ec", $"gh() {{ printf '%s\\n' \"$@\"; }}\n{script}"]);
        shell.Environment["GITHUB_REF_NAME"] = tag;
        shell.Environment["RUNNER_TEMP"] = folder.Path;
        var (exitCode, output) = await ChildProcess.RunAsync(shell);
        Assert.True(exitCode == 0, output);
        Assert.Contains(flag, output.Split('\n'));
    }
}
