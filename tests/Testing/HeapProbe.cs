using System.Globalization;
using System.IO.Pipes;

namespace Coordination.Testing;

/// <summary>Measures the heap of a silo's process after a full collection, which no request to the silo can cause.</summary>
public sealed class HeapProbe
{
    internal const string Variable = "HEAP_PROBE_PIPE";

    private readonly string _pipe = $"heap-{Guid.NewGuid():n}";

    /// <summary>The variables with which the silo has to start.</summary>
    public Dictionary<string, string> Environment => new()
    {
        ["DOTNET_STARTUP_HOOKS"] = typeof(HeapProbe).Assembly.Location,
        [Variable] = _pipe,
    };

    /// <summary>Returns the bytes of all objects that are alive.</summary>
    public async Task<long> MeasureAsync()
    {
        using var timeout = new CancellationTokenSource(Wait.Timeout);
        await using var pipe = new NamedPipeClientStream(_pipe);
        await pipe.ConnectAsync(timeout.Token);
        using var reader = new StreamReader(pipe);
        return long.Parse((await reader.ReadLineAsync(timeout.Token))!, CultureInfo.InvariantCulture);
    }

    /// <summary>Runs in the silo's process.</summary>
    internal static void Serve(string name)
    {
        using var pipe = new NamedPipeServerStream(name);
        while (true)
        {
            pipe.WaitForConnection();
            GC.Collect();
            using (var writer = new StreamWriter(pipe, leaveOpen: true))
                writer.WriteLine(GC.GetGCMemoryInfo(GCKind.FullBlocking).PromotedBytes);
            // Waits until the test has closed the pipe.
            pipe.ReadByte();
            pipe.Disconnect();
        }
    }
}
