namespace Coordination.Testing.CaseFiles;

/// <summary>Finds the files of cases: in the repository if they are to be rewritten, otherwise in the output
/// directory.</summary>
internal static class CaseFolder
{
    private const string RewriteVariable = "COORDINATION_REWRITE_CASES";

    public static bool IsRewriting => Environment.GetEnvironmentVariable(RewriteVariable) is { Length: > 0 };

    public static IEnumerable<CaseFile> Files() =>
        Directory.GetFiles(IsRewriting ? Source() : Path.Combine(AppContext.BaseDirectory, "Cases"), "*.txt")
            .Order(StringComparer.Ordinal).Select(CaseFile.Read);

    private static string Source()
    {
        for (var folder = new DirectoryInfo(AppContext.BaseDirectory); folder is not null; folder = folder.Parent)
        {
            if (folder.GetFiles("*.csproj").Length > 0)
                return Path.Combine(folder.FullName, "Cases");
        }
        throw new DirectoryNotFoundException("the output directory is outside the project");
    }
}
