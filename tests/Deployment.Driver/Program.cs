using System.Diagnostics;

return args switch
{
    ["first-line", var program, .. var arguments] => await ReadFirstLineAsync(program, arguments),
    _ => throw new ArgumentException("usage: first-line PROGRAM [ARGUMENT]..."),
};

// Wine reports the errors of Windows only for a pipe that a Windows program has created.
static async Task<int> ReadFirstLineAsync(string program, string[] arguments)
{
    using var writer = Process.Start(new ProcessStartInfo(program, arguments) { RedirectStandardOutput = true })!;
    using (var pipe = writer.StandardOutput)
        Console.WriteLine(await pipe.ReadLineAsync());
    await writer.WaitForExitAsync();
    return writer.ExitCode;
}
