using System.Runtime.InteropServices;
using System.Text;

namespace Coordination.Tool.Commands.Programs;

/// <summary>Finds and starts a program as <c>env</c> does. .NET's <c>Process</c> would replace bytes that are not UTF-8, leave
/// SIGPIPE ignored, and reject a script without <c>#!</c>.</summary>
/// <remarks>Except for <see cref="Name"/>, each character of its strings is one byte (Latin-1).</remarks>
internal sealed class LinuxProgram
{
    private const string DefaultPath = "/bin:/usr/bin";
    private const int Exists = 0;
    private const int Executable = 1;
    private const int NoSuchFile = 2;
    private const int UnknownFormat = 8;

    private readonly string[] _environment = ReadList("/proc/self/environ");
    private readonly string[] _arguments;
    private readonly string _file;

    /// <summary>Finds the program.</summary>
    /// <param name="words">Its name and its arguments.</param>
    /// <exception cref="ToolException">There is none of this name, or it is not executable.</exception>
    public LinuxProgram(string[] words)
    {
        Name = words[0];
        _arguments = OriginalBytes(words);
        string name = _arguments[0];
        string path = Array.Find(_environment, static entry => entry.StartsWith("PATH=", StringComparison.Ordinal))
            ?["PATH=".Length..] ?? DefaultPath;
        string[] files = name.Length == 0 || name.Contains('/', StringComparison.Ordinal) ? [name]
            : [.. path.Split(':').Select(folder => $"{(folder.Length == 0 ? "." : folder)}/{name}")];
        // Only a folder has the entry ".".
        _file = Array.Find(files, static file => Allows(file, Executable) && !Allows($"{file}/.", Exists))
            ?? throw (files.Any(static file => Allows(file, Exists))
                ? new ToolException(ExitCode.CannotStart, $"'{Name}' is not an executable file")
                : new ToolException(ExitCode.NoProgram, $"there is no program '{Name}'"));
    }

    public string Name { get; }

    /// <summary>Starts the program with additional environment variables, and returns the id of its process.</summary>
    /// <exception cref="ToolException">It cannot be started.</exception>
    public int Start(Dictionary<string, string> variables)
    {
        string[] environment =
        [
            .. _environment.Where(entry => !variables.ContainsKey(entry.Split('=')[0])),
            .. variables.Select(static variable => $"{variable.Key}={variable.Value}"),
        ];
        int error = Spawner.Start(_file, _arguments, environment, out int process);
        if (error == UnknownFormat)
            error = Spawner.Start(Spawner.Shell, [Spawner.Shell, _file, .. _arguments[1..]], environment, out process);
        return error switch
        {
            0 => process,
            NoSuchFile => throw new ToolException(ExitCode.NoProgram, $"'{Name}' or its interpreter does not exist"),
            _ => throw new ToolException(ExitCode.CannotStart, $"cannot start '{Name}': {Marshal.GetPInvokeErrorMessage(error)}"),
        };
    }

    // The words are arguments of this process in their order, unless the interactive shell has read them.
    private static string[] OriginalBytes(string[] words)
    {
        string[] decoded = Environment.GetCommandLineArgs();
        // It also has the arguments of `dotnet`, so the two lists have the same end.
        string[] original = ReadList("/proc/self/cmdline");
        string[] result = new string[words.Length];
        int end = decoded.Length;
        for (int i = words.Length - 1; i >= 0; i--)
        {
            end = Math.Max(0, decoded.AsSpan(0, end).LastIndexOf(words[i]));
            result[i] = end > 0 && words[i].Contains('\uFFFD', StringComparison.Ordinal)
                ? original[^(decoded.Length - end)]
                : Encoding.Latin1.GetString(Encoding.UTF8.GetBytes(words[i]));
        }
        return result;
    }

    private static string[] ReadList(string file) => Encoding.Latin1.GetString(File.ReadAllBytes(file)).Split('\0')[..^1];

    private static bool Allows(string file, int mode) => Access(Spawner.Terminated(file), mode) == 0;

    [DllImport("libc", EntryPoint = "access")]
    private static extern int Access(byte[] file, int mode);
}
