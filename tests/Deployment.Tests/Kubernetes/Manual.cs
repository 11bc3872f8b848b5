using System.Text.RegularExpressions;

namespace Coordination.Deployment.Tests.Kubernetes;

/// <summary>The commands of docs/operate/kubernetes.md.</summary>
internal static class Manual
{
    /// <summary>For the tests of other things than the manual's installation.</summary>
    public const string Install = $"helm install coordination {ChartTests.Chart} --wait "
        + "--set image.repository=registry.example.org/coordination,minReadySeconds=0";

    public const string Upgrade = $"helm upgrade coordination {ChartTests.Chart} --wait --reuse-values";

    /// <summary>A quota that rejects each pod without requests and limits.</summary>
    public const string CreateQuota =
        "kubectl create quota team --hard=requests.cpu=8,requests.memory=16Gi,limits.cpu=8,limits.memory=16Gi";

    /// <summary>Installs a plain manifest for which the manual has no command.</summary>
    /// <param name="manifest">The file's name.</param>
    /// <param name="edits">Further arguments for <c>sed</c>.</param>
    public static string Apply(string manifest, string edits = "") => $"""
        sed -e 's|image: |&registry.example.org/|' {edits} deploy/kubernetes/{manifest} | kubectl apply -f -
        kubectl rollout status statefulset/coordination
        """;

    /// <summary>Reads the only block that contains a text.</summary>
    public static Task<string> ReadAsync(string part) => DocumentationPage.ReadBlockAsync(EnsembleTests.Page, part);

    /// <summary>Reads the blocks of a section, in their order.</summary>
    public static async Task<string[]> ReadSectionAsync(string title, string page = EnsembleTests.Page)
    {
        string text = await File.ReadAllTextAsync(Path.Combine(RepositoryRoot.Path, page));
        string section = Assert.Single(Regex.Split(text, "\n#+ "), each => each.StartsWith($"{title}\n", StringComparison.Ordinal));
        return [.. DocumentationPage.BlocksOf(section).Select(static block => block.Code)];
    }

    /// <summary>Reads the installation without Docker's commands, because the nodes have the image that those would push.</summary>
    /// <param name="arguments">Further arguments for <c>helm install</c>.</param>
    public static async Task<string> ReadInstallationAsync(string arguments = "") =>
        Regex.Replace(await ReadAsync("docker push"), "(?m)^docker .*\n", "")
            .Replace("helm install ", $"helm install {arguments} ");
}
