using System.Text.Json;
using static Coordination.Tool.Tests.DataTesting;

namespace Coordination.Tool.Tests;

/// <summary>Helps the tests of the commands that read the log.</summary>
internal static class PastTesting
{
    public static string[] Alice { get; } = ["--digest", "alice:secret"];

    public static async Task SetAsync(string server, string path, string data)
    {
        await using var client = await ConnectAsync(server);
        Assert.True((await client.SetDataAsync(path, System.Text.Encoding.UTF8.GetBytes(data))).IsOk, path);
    }

    /// <summary>Returns a zxid after all writes so far.</summary>
    public static async Task<string> MarkAsync(string server)
    {
        await using var client = await ConnectAsync(server);
        return $"0x{(await client.SetDataAsync("/", [])).Value.Mzxid:x}";
    }

    public static async Task<ToolRun> RunAsync(int exitCode, string server, params string[] arguments)
    {
        var run = await ToolRun.RunAsync(server, arguments);
        Expect(exitCode, run);
        return run;
    }

    /// <summary>Runs <c>history</c>, and returns the kind and the path of each change.</summary>
    public static async Task<string[]> ListAsync(string server, params string[] arguments)
    {
        using var changes = JsonDocument.Parse((await RunAsync(0, server, ["history", .. arguments, "-o", "json"])).Text);
        return [.. changes.RootElement.EnumerateArray()
            .Select(static one => $"{one.GetProperty("change")} {one.GetProperty("path")}")];
    }
}
