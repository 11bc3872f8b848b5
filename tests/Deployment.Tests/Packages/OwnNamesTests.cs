using System.Text.RegularExpressions;

namespace Coordination.Deployment.Tests.Packages;

/// <summary>Our packages and our image are not published, so no instruction may fetch them from a public registry.</summary>
public sealed class OwnNamesTests
{
    [Theory]
    [InlineData(@"(dotnet tool \w+|dnx) .*Coordination\.Tool.*", " --source ")]
    [InlineData(@"docker run (.*\\\n)*.* coordination:\d", " --pull never ")]
    [InlineData(@"s\|image: coordination.*", "PullPolicy: Never|PullPolicy: IfNotPresent")]
    [InlineData(@"(?s)\A.*?dotnet add package Coordination\.", "`nuget.config`")]
    [InlineData("(?s)<packageSources>.*?</configuration>", """key="coordination"><package pattern="Coordination.*" />""")]
    public void Pages_restrict_the_source(string instruction, string restriction)
    {
        string root = RepositoryRoot.Path;
        var pages = Directory.GetDirectories($"{root}/src").Concat(Directory.GetDirectories($"{root}/samples")).Append(root)
            .SelectMany(static folder => Directory.GetFiles(folder, "*.md"))
            .Concat(Directory.GetFiles($"{root}/docs", "*.md", SearchOption.AllDirectories));
        AssertEach(pages, instruction, restriction);
    }

    [Fact]
    public void Manifests_never_pull_the_image() => AssertEach(
        Directory.GetFiles($"{RepositoryRoot.Path}/deploy/kubernetes"), "image: coordination.*\n.*", "imagePullPolicy: Never");

    [Fact]
    public void Compose_files_never_pull_the_image() => AssertEach(
        Directory.GetFiles(RepositoryRoot.Path, "docker-compose*"), @"( +)image: coordination.*(\n\1.*)*", "pull_policy: never");

    private static void AssertEach(IEnumerable<string> files, string instruction, string restriction)
    {
        var found = files
            .SelectMany(file => Regex.Matches(File.ReadAllText(file), instruction).Select(match => (file, match.Value))).ToList();
        Assert.NotEmpty(found);
        Assert.All(found, each => Assert.True(each.Value.Contains(restriction), $"{each.file} lacks {restriction}"));
    }
}
