namespace Coordination.ForeignClients.Tests.Java;

/// <summary>The programs in the folder scenarios, compiled once for all tests against the jars of Debian's packages.</summary>
internal static class JavaPrograms
{
    private const string Compiler = "default-jdk-headless";

    internal static string Folder { get; } = Path.Combine(RepositoryRoot.Path, "tests", "ForeignClients.Tests", "Java", "scenarios");

    private static readonly Lazy<Task<string>> s_classes = new(static () => JavaProgram.CompileAsync(Folder));

    /// <summary>Runs a class's main method to its end, and restarts the server whenever it asks for that.</summary>
    /// <returns>What it wrote.</returns>
    internal static async Task<string> RunAsync(
        string mainClass, IEnumerable<string> arguments, TimeSpan longest, SiloProcess server,
        Dictionary<string, string>? environment = null)
    {
        var program = JavaProgram.StartInfo(mainClass, arguments, await s_classes.Value);
        foreach (var (variable, value) in environment ?? [])
            program.Environment[variable] = value;
        return await ClientProgram.RunAsync(program, Compiler, longest, server);
    }

    /// <summary>Runs a class's main method to its end, and does what it orders.</summary>
    /// <returns>What it wrote.</returns>
    internal static async Task<string> RunAsync(
        string mainClass, IEnumerable<string> arguments, TimeSpan longest, Func<string, Task<string?>> obey)
    {
        var program = JavaProgram.StartInfo(mainClass, arguments, await s_classes.Value);
        return await ClientProgram.RunAsync(program, Compiler, longest, obey);
    }
}
