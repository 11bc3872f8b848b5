using System.Diagnostics;
using System.IO.Compression;
using System.Text;

namespace Coordination.Deployment.Tests.Platforms;

/// <summary>The tool's package as this machine packs it, and .NET for Windows under Wine and for Arm under qemu.</summary>
public sealed class PackedTool : IAsyncLifetime
{
    public const string Native = "native";
    public const string Wine = "win-x64";
    public const string Arm = "linux-arm64";

    private readonly TemporaryDirectory _folder = new();
    private readonly Dictionary<string, Task> _installations = [];

    /// <summary>Emulation is slow.</summary>
    public static TimeSpan MaxTime { get; } = TimeSpan.FromMinutes(10);

    public string Package => Directory.GetFiles(_folder.Path, "*.nupkg").Single();

    public string Assembly => _folder.Combine("tools/net11.0/any/coordination.dll");

    public async ValueTask InitializeAsync()
    {
        await UserMachine.RunAsync(
            RepositoryRoot.Path, $"dotnet pack src/Tool -c {BuiltProgram.Configuration} --no-build -o '{_folder.Path}'", MaxTime);
        await ZipFile.ExtractToDirectoryAsync(Package, _folder.Path);
    }

    public async Task<ProcessStartInfo> StartInfoAsync(string platform, string assembly, params string[] arguments)
    {
        if (platform == Native)
            return BuiltProgram.WithLateRecompilation(new ProcessStartInfo("dotnet", [assembly, .. arguments]));
        string launcher = await CreateLauncherAsync(platform, assembly);
        string folder = _folder.Combine(platform);
        var start = new ProcessStartInfo(EmulatorOf(platform), [launcher, .. arguments]);
        if (platform == Wine)
        {
            start.Environment["DOTNET_ROOT_X64"] = $"Z:{folder.Replace('/', '\\')}";
            start.Environment["WINEPREFIX"] = $"{folder}/wine";
            start.Environment["WINEDEBUG"] = "-all";
            // After a crash, the debugger would wait for a user.
            start.Environment["WINEDLLOVERRIDES"] = "winedbg.exe=d";
            start.Environment["LC_ALL"] = "C.UTF-8";
        }
        else
        {
            start.Environment["DOTNET_ROOT_ARM64"] = folder;
            start.Environment["QEMU_LD_PREFIX"] = $"{folder}/root";
            // Without a limit, the runtime reserves so many addresses that qemu takes long to start.
            start.Environment["DOTNET_GCHeapHardLimit"] = "0x40000000";
        }
        return BuiltProgram.WithLateRecompilation(start);
    }

    /// <summary>Creates the platform's executable for an assembly, as <c>dotnet tool install</c> does.</summary>
    public async Task<string> CreateLauncherAsync(string platform, string assembly)
    {
        if (!_installations.ContainsKey(platform))
            _installations[platform] = InstallAsync(platform);
        await _installations[platform];
        string folder = _folder.Combine(platform);
        string launcher = $"{folder}/{Path.GetFileNameWithoutExtension(assembly)}.exe";
        if (File.Exists(launcher))
            return launcher;
        File.Copy($"{folder}/apphost", launcher);
        byte[] program = await File.ReadAllBytesAsync(launcher);
        int placeholder = program.AsSpan().IndexOf("c3ab8ff13720e8ad9047dd39466b3c8974e592c2fa383d4a3960714caef0c4f2"u8);
        Encoding.UTF8.GetBytes($"{Path.GetRelativePath(folder, assembly)}\0").CopyTo(program, placeholder);
        await File.WriteAllBytesAsync(launcher, program);
        return launcher;
    }

    public async ValueTask DisposeAsync()
    {
        string prefix = _folder.Combine($"{Wine}/wine");
        // This ends only the processes of that prefix. It fails if they have already ended.
        if (Directory.Exists(prefix))
            await UserMachine.RunAsync(_folder.Path, $"export WINEPREFIX='{prefix}'; wineserver --kill || true; wineserver --wait");
        _folder.Dispose();
    }

    private static string EmulatorOf(string platform) => platform == Wine ? "wine" : "qemu-aarch64";

    private async Task InstallAsync(string platform)
    {
        await ClientProgram.RunAsync(new(EmulatorOf(platform), ["--version"]), "wine wine64 qemu-user", Wait.Timeout);
        await UserMachine.RunAsync(
            Directory.CreateDirectory(_folder.Combine(platform)).FullName,
            $"bash '{RepositoryRoot.Path}/tests/Deployment.Tests/Platforms/prepare.sh' {platform} {Environment.Version}", MaxTime);
    }
}
