using System.Diagnostics;
using System.Runtime.InteropServices;
using System.Text.Json;
using Coordination.Deployment.Tests.Packages;

namespace Coordination.Deployment.Tests.Kubernetes;

/// <summary>The image without Docker: its files and settings, on BusyBox and this machine's .NET and C library.</summary>
public sealed class TestImage : IDisposable
{
    /// <summary>APP_UID of the base image.</summary>
    public const int User = 1654;

    private static readonly string[] s_dockerfile = File.ReadAllLines(Path.Combine(RepositoryRoot.Path, "Dockerfile"));

    private readonly TemporaryDirectory _folder = new();

    public static IReadOnlyList<string> Entrypoint { get; } = JsonSerializer.Deserialize<string[]>(Instruction("ENTRYPOINT"))!;

    public string Root => _folder.Combine("root");

    public async Task BuildAsync()
    {
        SkipException.ThrowIf(!OperatingSystem.IsLinux() || !Environment.IsPrivilegedProcess, "containers need root on Linux");
        Assert.Contains("COPY --from=build /image /", s_dockerfile);
        string publish = s_dockerfile.Single(static line => line.Contains("publish.sh"))["RUN ".Length..];
        await UserMachine.RunAsync(RepositoryRoot.Path, $$"""
            {{PackedLibraries.Replace(publish, "/image linux-musl", $"'{Root}' linux")}} --no-build
            cd '{{Root}}'
            mkdir bin data dev etc proc tmp usr/bin
            cp "$(command -v busybox)" bin
            for name in $(busybox --list); do [ -e "bin/$name" ] || ln -s busybox "bin/$name"; done
            ln -s usr/lib usr/lib64 .
            ln -s /usr/share/dotnet/dotnet usr/bin
            ln -s /node/hosts etc
            echo 'hosts: files' >etc/nsswitch.conf
            echo 'app:x:{{User}}:{{User}}::/home/app:/bin/sh' >etc/passwd
            """);
    }

    /// <summary>Creates a folder that belongs to the image's user and, like a new ext4 volume, is not empty.</summary>
    public string CreateVolume(string name)
    {
        string path = _folder.Combine(name);
        if (!Directory.Exists(path))
        {
            using var install = Process.Start("sh", ["-ec", $"""install -d -o {User} "$0"; mkdir -m 700 "$0/lost+found" """, path]);
            install.WaitForExit();
        }
        return path;
    }

    /// <param name="network">The name of a network namespace.</param>
    /// <param name="mounts">The folders of this machine that the container has.</param>
    /// <param name="variables">They override those of the image.</param>
    /// <param name="command">The program and its arguments.</param>
    public ProcessStartInfo StartInfo(
        string network, IEnumerable<Mount> mounts, IReadOnlyDictionary<string, string> variables, IEnumerable<string> command)
    {
        string dotnet = Path.GetFullPath(Path.Combine(RuntimeEnvironment.GetRuntimeDirectory(), "../../.."));
        Mount[] system =
        [
            new(dotnet, "/usr/share/dotnet", IsReadOnly: true),
            .. ((string[])["/usr/lib", "/usr/lib64"]).Where(Directory.Exists).Select(static path => new Mount(path, path, true)),
            new("/dev/null", "/dev/null"), new("/dev/urandom", "/dev/urandom"),
        ];
        var start = new ProcessStartInfo("ip",
        [
            "netns", "exec", network,
            "sh", $"{RepositoryRoot.Path}/tests/Deployment.Tests/Kubernetes/container.sh", Root, $"{User}", Instruction("WORKDIR"),
            .. system.Concat(mounts).SelectMany(static each => new[] { each.Source, each.Target, each.IsReadOnly ? "ro" : "rw" }),
            "--", .. command,
        ]);
        start.Environment.Clear();
        start.Environment["PATH"] = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";
        foreach (string[] variable in Instruction("ENV").Split(' ').Select(static text => text.Split('=')))
            start.Environment[variable[0]] = variable[1];
        foreach (var (name, value) in variables)
            start.Environment[name] = value;
        return BuiltProgram.WithLateRecompilation(start);
    }

    public void Dispose() => _folder.Dispose();

    private static string Instruction(string name) =>
        s_dockerfile.Last(line => line.StartsWith($"{name} ", StringComparison.Ordinal))[(name.Length + 1)..];

    public sealed record Mount(string Source, string Target, bool IsReadOnly = false);
}
