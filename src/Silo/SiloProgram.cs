using Coordination.Hosting;
using Coordination.Hosting.Modes;
using Coordination.Hosting.Options;
using Coordination.Server.Memory;

namespace Coordination.Silo;

/// <summary>A process that runs a silo: its options, its signals and its exit code.</summary>
internal static class SiloProgram
{
    private const string InlineCompletions = "DOTNET_SYSTEM_NET_SOCKETS_INLINE_COMPLETIONS";
    // Aspire's AppHost sets it, and logs in with it to get links to the console. With --super-digest, it would replace the user's.
    private const string LocalPassword = "SILO_LOCAL_PASSWORD";

    /// <returns>The exit code.</returns>
    public static async Task<int> RunAsync(string[] arguments, Func<SiloSetup, SiloMode> selectMode)
    {
        // Handles received data on the thread that polls the sockets, so that a read is answered without a thread switch. The
        // runtime reads this variable when the first socket is created, and has no other setting for it.
        if (Environment.GetEnvironmentVariable(InlineCompletions) is null)
            Environment.SetEnvironmentVariable(InlineCompletions, "1");
        if (Usage.Answer(arguments) is { } answer)
        {
            Console.WriteLine(answer);
            return 0;
        }
        NativeHeap.ReturnLargeBuffers();
        using var stop = new StopSignals();
        try
        {
            var setup = await SiloSetup.ReadAsync(OptionSources.Read(arguments), Report, stop.Token);
            string? password = Environment.GetEnvironmentVariable(LocalPassword) is { Length: > 0 } given ? given : null;
            setup = setup with { ConfigureLogging = AddConsoleLog, LocalPassword = password };
            return await ServeAsync(setup, selectMode, stop.Token);
        }
        catch (OperationCanceledException) when (stop.Token.IsCancellationRequested)
        {
            return 0;
        }
        catch (Exception e)
        {
            Report(StartFailure.Line(e));
            return 1;
        }
    }

    private static async Task<int> ServeAsync(SiloSetup setup, Func<SiloSetup, SiloMode> selectMode, CancellationToken stop)
    {
        int exitCode = 0;
        bool hasStarted = false;
        try
        {
            await SiloLifecycle.RunAsync(selectMode(setup with { Started = Started }), stop);
            if (!hasStarted)
                return 0;
        }
        catch (SiloFailedException)
        {
            exitCode = 1;
        }
        using var logging = LoggerFactory.Create(setup.AddLogging);
        LifetimeLog.LogStopped(logging.CreateLogger<LifetimeLog>(), exitCode);
        return exitCode;

        void Started(IServiceProvider services)
        {
            hasStarted = true;
            ProcessMemory.ReleaseGarbageOfStart();
            StartupBanner.Print(services);
            ActivatorUtilities.CreateInstance<LifetimeLog>(services).Started();
        }
    }

    private static void AddConsoleLog(ILoggingBuilder logging) => logging.AddSimpleConsole(static console =>
    {
        console.SingleLine = true;
        console.TimestampFormat = "yyyy-MM-ddTHH:mm:ss.fffZ ";
        console.UseUtcTimestamp = true;
    });

    /// <summary>Writes a line for the operator. It can quote a file, whose control characters must not reach the terminal.</summary>
    private static void Report(string message) =>
        Console.Error.WriteLine($"coordination: {string.Concat(message.Select(static c => char.IsControl(c) ? '?' : c))}");
}
