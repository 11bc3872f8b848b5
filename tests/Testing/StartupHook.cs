using System.Collections.Concurrent;
using System.Reflection;
using Coordination.Testing;

/// <summary>Runs in a reusable <see cref="ServerProcess"/>, and calls the silo's <c>Main</c> for each command line that it
/// receives. The runtime requires this name, without a namespace.</summary>
internal static class StartupHook
{
    /// <summary>The request to stop the silo and keep the process, and the response to it.</summary>
    public const string Release = "release the process";

    private static readonly BlockingCollection<string[]> s_commandLines = new(boundedCapacity: 1);
    private static bool s_isReleased;

    public static void Initialize()
    {
        if (Environment.GetEnvironmentVariable(HeapProbe.Variable) is { } probe)
        {
            new Thread(() => HeapProbe.Serve(probe)) { IsBackground = true }.Start();
            return;
        }
        new Thread(ReadRequests) { IsBackground = true }.Start();
        foreach (string[] arguments in s_commandLines.GetConsumingEnumerable())
        {
            int exitCode = (int)Assembly.GetEntryAssembly()!.EntryPoint!.Invoke(null, [arguments])!;
            if (!Interlocked.Exchange(ref s_isReleased, false) || exitCode != 0)
                Environment.Exit(exitCode);
            Console.WriteLine(Release);
        }
    }

    private static void ReadRequests()
    {
        using var input = new StreamReader(Console.OpenStandardInput());
        while (input.ReadLine() is { } request)
        {
            if (request != Release)
            {
                s_commandLines.Add([.. request.Split(' ').Select(Uri.UnescapeDataString)]);
                continue;
            }
            Volatile.Write(ref s_isReleased, true);
            UnixSignal.Send(Environment.ProcessId, UnixSignal.Terminate);
        }
        // The tests have ended.
        Environment.Exit(1);
    }
}
