using System.Reflection;
using System.Runtime.Loader;
using RunCommand = System.Func<
    string[], System.IO.Stream, System.IO.Stream, System.IO.TextWriter, System.Func<string, string?>,
    System.Threading.Tasks.Task<int>>;

namespace Coordination.Testing;

/// <summary>The built tool inside the test's process. A start costs most commands more CPU time than their work.</summary>
/// <remarks>The tool has its own copies of its libraries, so that it shares no static state with the tests.</remarks>
internal sealed class LoadedTool : AssemblyLoadContext
{
    // These commands only talk to servers and use plain files. The others handle signals, start programs or open databases.
    private static readonly string[] s_commands =
    [
        "acl", "console-link", "cp", "create", "diff", "drain", "du", "end-session", "ensemble", "export", "find", "get", "grep",
        "dead-letters", "history", "import", "job", "jobs", "leaders", "locks", "ls", "mv", "partitions", "queues", "quota",
        "rebalance", "restrict", "rm", "sessions", "set", "stat", "status", "ticks", "top", "tree",
    ];

    // These arguments need the process's own streams, native libraries or a database.
    private static readonly string[] s_prefixesForProcess = ["-h", "--help", "-?", "/dev/", "--kerberos", "recover"];

    private static readonly Lazy<RunCommand> s_run = new(static () => new LoadedTool().FindEntry());
    private static bool s_isBusy;

    private readonly string _file = BuiltProgram.Find("src/Tool", "coordination");

    private AssemblyDependencyResolver Resolver => field ??= new AssemblyDependencyResolver(_file);

    /// <returns>Null if the command needs a process, or if another one is running here.</returns>
    public static async Task<ToolRun?> TryRunAsync(IDictionary<string, string?> variables, byte[] input, string[] arguments)
    {
        if (!CanRun(arguments) || Interlocked.Exchange(ref s_isBusy, true))
            return null;
        using var output = new LastingStream();
        using var errors = new StringWriter { NewLine = "\n" };
        var running = Task.Run(
            () => s_run.Value(arguments, new MemoryStream(input), output, TextWriter.Synchronized(errors), ReadVariable));
        await ((Task)running).WaitAsync(ToolRun.DefaultTimeout).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!running.IsCompleted)
            throw new TimeoutException($"the command '{arguments[0]}' still runs after {ToolRun.DefaultTimeout}:\n{errors}");
        Volatile.Write(ref s_isBusy, false);
        return new ToolRun(await running, output.ToArray(), errors.ToString());

        string? ReadVariable(string name) => variables.TryGetValue(name, out string? value) ? value : null;
    }

    protected override Assembly? Load(AssemblyName assemblyName) =>
        Resolver.ResolveAssemblyToPath(assemblyName) is { } path ? LoadWithoutNativeCode(path) : null;

    private static bool CanRun(string[] arguments) => arguments is [var command, ..] && s_commands.Contains(command)
        && !arguments.Any(argument => s_prefixesForProcess.Any(prefix => argument.StartsWith(prefix, StringComparison.Ordinal)));

    // The tool's assemblies contain precompiled generic code. If they are loaded from their paths, .NET 11 also runs that code for
    // the tests' own copy of the client, where it fails with a NullReferenceException.
    private Assembly LoadWithoutNativeCode(string path)
    {
        using var file = File.OpenRead(path);
        return LoadFromStream(file);
    }

    private RunCommand FindEntry() =>
        LoadWithoutNativeCode(_file).GetType("Coordination.Tool.ToolHost")!.GetMethod("RunAsync")!.CreateDelegate<RunCommand>();

    // A command can open and close its standard output several times.
    private sealed class LastingStream : MemoryStream
    {
        protected override void Dispose(bool disposing)
        {
        }
    }
}
