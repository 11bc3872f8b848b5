using System.Diagnostics;

namespace Coordination.Tool.Commands.Programs;

/// <summary>The program of <c>lock</c>, <c>elect</c> and <c>cron</c>.</summary>
/// <param name="Name">Its name as the user has written it.</param>
/// <param name="Start">Starts it with additional environment variables.</param>
internal sealed record UserProgram(string Name, Func<Dictionary<string, string>, IJob> Start)
{
    private const UnixFileMode Executable = UnixFileMode.UserExecute | UnixFileMode.GroupExecute | UnixFileMode.OtherExecute;

    /// <summary>Finds a program, so that a wrong name is reported before the wait for the lock.</summary>
    /// <param name="words">Its name and its arguments.</param>
    /// <exception cref="ToolException">There is none of this name.</exception>
    public static UserProgram Find(string[] words)
    {
        if (OperatingSystem.IsLinux())
        {
            var program = new LinuxProgram(words);
            return new UserProgram(words[0], variables => new LinuxJob(program, variables));
        }
        string file = OperatingSystem.IsWindows() ? words[0] : FindFile(words[0]);
        return new UserProgram(words[0], variables =>
        {
            var startInfo = new ProcessStartInfo(file, words[1..]);
            foreach (var (name, value) in variables)
                startInfo.Environment[name] = value;
            return ProcessJob.Start(startInfo, OperatingSystem.IsWindows() ? new WindowsKillGuard() : new UnixKillGuard());
        });
    }

    // .NET would prefer a program in the current folder, or beside this program.
    private static string FindFile(string name)
    {
        string? path = name.Contains('/', StringComparison.Ordinal)
            ? Path.GetFullPath(name)
            : (Environment.GetEnvironmentVariable("PATH") ?? "").Split(':', StringSplitOptions.RemoveEmptyEntries)
                .Select(folder => Path.GetFullPath(Path.Combine(folder, name))).FirstOrDefault(IsExecutable);
        return File.Exists(path) ? path : throw new ToolException(ExitCode.NoProgram, $"there is no program '{name}'");
    }

    private static bool IsExecutable(string path) =>
        !OperatingSystem.IsWindows() && File.Exists(path) && (File.GetUnixFileMode(path) & Executable) != 0;
}
