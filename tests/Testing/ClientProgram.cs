using System.Diagnostics;

namespace Coordination.Testing;

/// <summary>A client program in another process, often in another language.</summary>
/// <remarks>It can send commands over its standard output. After the line "kill", the test kills the server, starts it again with
/// the same data, and writes "started" to the program's standard input. A test can define other commands.</remarks>
public static class ClientProgram
{
    /// <summary>Runs a program, and restarts the server when the program requests it.</summary>
    /// <param name="startInfo">The program and its arguments.</param>
    /// <param name="package">The Debian package of the program, for the error message.</param>
    /// <param name="maxRun">The timeout, after which the program is killed.</param>
    /// <param name="server">The server that the program can restart; null for none.</param>
    /// <returns>The output.</returns>
    /// <exception cref="MissingProgramException">The program is not installed.</exception>
    /// <exception cref="InvalidOperationException">The exit code is not 0.</exception>
    /// <exception cref="TimeoutException">The timeout has expired.</exception>
    public static Task<string> RunAsync(
        ProcessStartInfo startInfo, string package, TimeSpan maxRun, SiloProcess? server = null) => RunAsync(
        startInfo, package, maxRun,
        async line =>
        {
            if (line != "kill" || server is null)
                return null;
            await server.KillAsync();
            await server.StartAgainAsync();
            return "started";
        });

    /// <summary>Runs a program, and handles its commands.</summary>
    /// <param name="startInfo">The program and its arguments.</param>
    /// <param name="package">The Debian package of the program, for the error message.</param>
    /// <param name="maxRun">The timeout, after which the program is killed.</param>
    /// <param name="handle">Handles a line of output. Returns the response; null if the line is no command.</param>
    /// <param name="cancellationToken">Kills the program.</param>
    /// <inheritdoc cref="RunAsync(ProcessStartInfo, string, TimeSpan, SiloProcess?)"/>
    public static async Task<string> RunAsync(
        ProcessStartInfo startInfo, string package, TimeSpan maxRun, Func<string, Task<string?>> handle,
        CancellationToken cancellationToken = default)
    {
        await using var program = new ChildProcess(startInfo, package);
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        timeout.CancelAfter(maxRun);
        try
        {
            await foreach (string line in program.Lines.ReadAllAsync(timeout.Token))
            {
                if (await handle(line) is { } response)
                    program.WriteLine(response);
            }
            int exitCode = await program.Exit.WaitAsync(timeout.Token);
            return exitCode == 0
                ? program.Output
                : throw new InvalidOperationException($"{program} exited with {exitCode}:\n{program.Output}");
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw new TimeoutException($"{program} still runs after {maxRun.TotalSeconds:0} s:\n{program.Output}");
        }
    }
}
