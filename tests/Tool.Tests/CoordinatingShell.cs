namespace Coordination.Tool.Tests;

/// <summary>Runs lines of bash in which <c>coordination</c> is a program, so that other programs can start it and signals reach
/// it.</summary>
internal static class CoordinatingShell
{
    /// <summary>Runs the lines in a temporary folder.</summary>
    public static async Task<ToolRun> RunAsync(string servers, string script, TimeSpan? timeout = null)
    {
        using var folder = new TemporaryDirectory();
        return await RunAsync(servers, script, folder, timeout);
    }

    /// <summary>Runs the lines in a folder, where the test can see their files.</summary>
    public static async Task<ToolRun> RunAsync(string servers, string script, TemporaryDirectory folder, TimeSpan? timeout = null)
    {
        var program = BuiltProgram.StartInfo("src/Tool", "coordination");
        string file = folder.Combine("coordination");
        await File.WriteAllTextAsync(file, $"#!/bin/sh\nexec '{program.FileName}' '{program.ArgumentList[0]}' \"$@\"\n");
        if (!OperatingSystem.IsWindows())
            File.SetUnixFileMode(file, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
        return await ToolRun.RunShellAsync(servers, $"unset -f coordination; cd '{folder.Path}'; PATH=$PWD:$PATH\n{script}", timeout);
    }

    /// <summary>Runs the examples of a documentation page, and compares what they print with the page.</summary>
    public static Task CheckExamplesAsync(string page, string server, Func<string, string> withoutVariables) =>
        DocumentationExamples.CheckAsync(page, (script, timeout) => RunAsync(server, script, timeout), withoutVariables);

    /// <summary>Waits until a script has written a line to a file.</summary>
    public static async Task<string> ReadLineAsync(TemporaryDirectory folder, string file)
    {
        string path = folder.Combine(file), text = "";
        await Wait.UntilAsync(() => File.Exists(path) && (text = File.ReadAllText(path)).EndsWith('\n'), $"a line in {file}");
        return text[..^1];
    }
}
