using System.Diagnostics;
using System.Runtime.InteropServices;

namespace Coordination.Deployment.Tests.Newcomer;

/// <summary>The system of machine.sh: only the SDK, a user without root, and no network except its own loopback.</summary>
internal sealed class BareMachine(ITestOutputHelper log) : IAsyncDisposable
{
    public const string Clone = "/home/newcomer/coordination";

    private const string AptInstall = "sudo apt-get install ";

    private readonly TemporaryDirectory _folder = new();
    // The first one is the machine itself.
    private readonly List<ChildProcess> _programs = [];
    private readonly Stopwatch _uptime = Stopwatch.StartNew();
    private bool _hasSudo;

    /// <summary>The limit for a command, which may build the whole product on an overloaded machine.</summary>
    public static TimeSpan Timeout { get; } = TimeSpan.FromMinutes(45);

    public async Task BootAsync()
    {
        SkipException.ThrowIf(!OperatingSystem.IsLinux() || !Environment.IsPrivilegedProcess, "needs root on Linux");
        if (!File.Exists("/usr/sbin/debootstrap"))
            throw new MissingProgramException("debootstrap", "debootstrap");
        await AdministerAsync("create");
        string sdk = Path.GetFullPath(Path.Combine(RuntimeEnvironment.GetRuntimeDirectory(), "../../.."));
        var machine = Start("boot", sdk, UserMachine.PackageCache);
        await Wait.UntilAsync(() => machine.Output.Contains("booted"), () => machine.Output);
    }

    /// <summary>Starts lines of bash as the user, in a new process group.</summary>
    public ChildProcess StartScript(string script) => Start("run", script);

    /// <summary>Installs sudo for the first command that uses it, and downloads the packages that a command installs.</summary>
    public async Task PrepareAsync(string command)
    {
        if (command.StartsWith("sudo ", StringComparison.Ordinal) && !_hasSudo)
        {
            await AdministerAsync("allow-sudo");
            _hasSudo = true;
        }
        if (command.StartsWith(AptInstall, StringComparison.Ordinal))
            await AdministerAsync("download", command[AptInstall.Length..]);
    }

    /// <summary>Copies a file or a folder to an absolute path of the machine, and gives it to the user.</summary>
    public Task CopyAsync(string source, string target) => UserMachine.RunAsync(
        _folder.Combine("root"), $"cp -rT '{source}' '.{target}'\nchown -R --reference '.{Clone}' '.{target}'");

    public void Log(string text) => log.WriteLine($"{_uptime.Elapsed:h\\:mm\\:ss} {text}");

    public async ValueTask DisposeAsync()
    {
        foreach (var program in _programs)
            await program.DisposeAsync();
        _folder.Dispose();
    }

    private static string Script => Path.Combine(RepositoryRoot.Path, "tests/Deployment.Tests/Newcomer/machine.sh");

    private Task<string> AdministerAsync(string action, string arguments = "")
    {
        Log($"machine.sh {action} {arguments}");
        return UserMachine.RunAsync(_folder.Path, $"bash '{Script}' {action} '{_folder.Path}' {arguments}", Timeout);
    }

    private ChildProcess Start(string action, params string[] arguments)
    {
        // The pipe closes when this process ends in any way, which stops the machine.
        var start = new ProcessStartInfo("bash", [Script, action, _folder.Path, .. arguments]) { RedirectStandardInput = true };
        var program = new ChildProcess(start);
        _programs.Add(program);
        return program;
    }
}
