using System.Diagnostics;
using System.Net;
using System.Text;

namespace Coordination.Testing;

/// <summary>A run of the program to its end.</summary>
/// <param name="ExitCode">Its exit code.</param>
/// <param name="Bytes">What it wrote to standard output.</param>
/// <param name="Error">What it wrote to standard error.</param>
public sealed record ToolRun(int ExitCode, byte[] Bytes, string Error)
{
    /// <summary>The timeout of a run, unless it has another.</summary>
    public static readonly TimeSpan DefaultTimeout = TimeSpan.FromSeconds(60);

    /// <summary>The program as the beginning of a shell command.</summary>
    public static string CommandLine { get; } = FindCommandLine();

    public string Text => Encoding.UTF8.GetString(Bytes);

    /// <summary>Runs <c>coordination</c> with its streams redirected, if possible as a <see cref="LoadedTool"/>.</summary>
    public static Task<ToolRun> RunAsync(string servers, params string[] arguments) => RunWithInputAsync(servers, [], arguments);

    /// <inheritdoc cref="RunAsync(string, string[])"/>
    public static async Task<ToolRun> RunWithInputAsync(string servers, byte[] input, params string[] arguments) =>
        await LoadedTool.TryRunAsync(StartInfo(servers).Environment, input, arguments)
        ?? await RunAsync(BuiltProgram.StartInfo("src/Tool", "coordination"), servers, input, DefaultTimeout, arguments);

    /// <summary>Runs <c>coordination</c> in a mount namespace, with a file /etc/hosts that gives a name some addresses.</summary>
    public static async Task<ToolRun> RunWithNameAsync(string name, string[] addresses, string servers, params string[] arguments)
    {
        SkipException.ThrowIf(!OperatingSystem.IsLinux(), "needs mount namespaces");
        using var folder = new TemporaryDirectory();
        string hosts = folder.Combine("hosts");
        await File.WriteAllLinesAsync(hosts, [$"127.0.0.1 {Dns.GetHostName()}", .. addresses.Select(each => $"{each} {name}")]);
        var tool = BuiltProgram.StartInfo("src/Tool", "coordination");
        var startInfo = new ProcessStartInfo(
            "unshare",
            ["-rm", "sh", "-ec", "mount --bind \"$0\" /etc/hosts; exec \"$@\"", hosts, tool.FileName, .. tool.ArgumentList]);
        startInfo.Environment["RESOLV_MULTI"] = "on";
        return await RunAsync(startInfo, servers, [], DefaultTimeout, arguments);
    }

    /// <summary>Runs lines of bash, in which <c>coordination</c> is the program.</summary>
    /// <remarks>A test run in the background, or with nohup, ignores some signals. The shell must not inherit that.</remarks>
    public static Task<ToolRun> RunShellAsync(string servers, string script, TimeSpan? timeout = null)
    {
        SkipException.ThrowIf(!OperatingSystem.IsLinux(), "needs bash and the GNU tools");
        return RunAsync(
            new ProcessStartInfo("env", ["--default-signal=HUP,INT,QUIT", "bash"]), servers, [], timeout ?? DefaultTimeout,
            ["-c", $"coordination() {{ {CommandLine} \"$@\"; }}\nexport -f coordination\n{script}"]);
    }

    /// <summary>Runs a line of bash in a pseudo-terminal.</summary>
    public static Task<ToolRun> RunInTerminalAsync(string servers, string input, string line) =>
        RunShellAsync(servers, $"printf '{input}' | SHELL=/bin/bash script --quiet --return --command '{line}' /dev/null");

    /// <summary>Creates the start info of <c>coordination</c>.</summary>
    public static ProcessStartInfo StartInfo(string servers, params string[] arguments) =>
        Prepare(BuiltProgram.StartInfo("src/Tool", "coordination"), servers, arguments);

    private static ProcessStartInfo Prepare(ProcessStartInfo startInfo, string servers, string[] arguments)
    {
        foreach (string argument in arguments)
            startInfo.ArgumentList.Add(argument);
        if (servers.Length > 0)
            startInfo.Environment["COORDINATION_SERVERS"] = servers;
        // On a busy machine, the first connection can take longer than the default. Tests of timeouts set their own.
        startInfo.Environment["COORDINATION_TIMEOUT"] = "30";
        return BuiltProgram.WithLateRecompilation(startInfo);
    }

    private static async Task<ToolRun> RunAsync(
        ProcessStartInfo startInfo, string servers, byte[] input, TimeSpan maxRun, string[] arguments)
    {
        Prepare(startInfo, servers, arguments);
        using var process = ChildProcess.Start(startInfo);
        using var output = new MemoryStream();
        try
        {
            using var timeout = new CancellationTokenSource(maxRun);
            var reading = process.StandardOutput.BaseStream.CopyToAsync(output, timeout.Token);
            var error = process.StandardError.ReadToEndAsync(timeout.Token);
            await process.StandardInput.BaseStream.WriteAsync(input, timeout.Token);
            process.StandardInput.Close();
            await reading;
            await process.WaitForExitAsync(timeout.Token);
            return new ToolRun(process.ExitCode, output.ToArray(), await error);
        }
        catch (OperationCanceledException)
        {
            throw new TimeoutException($"the command still runs after {maxRun}:\n{Encoding.UTF8.GetString(output.ToArray())}");
        }
        finally
        {
            if (!process.HasExited)
                process.Kill(entireProcessTree: true);
        }
    }

    private static string FindCommandLine()
    {
        var startInfo = BuiltProgram.StartInfo("src/Tool", "coordination");
        return $"'{startInfo.FileName}' '{startInfo.ArgumentList[0]}'";
    }
}
