using Coordination.Silo.Migrating;
using Coordination.Silo.Options;
using Coordination.Silo.Replicating;

namespace Coordination.Silo;

/// <summary>A process that runs a silo: its options, its signals and its exit code.</summary>
internal static class SiloProgram
{
    private const string InlineCompletions = "DOTNET_SYSTEM_NET_SOCKETS_INLINE_COMPLETIONS";

    /// <param name="arguments">The command line.</param>
    /// <param name="run">Runs the silo until the token is cancelled, and returns the exit code.</param>
    public static async Task<int> RunAsync(string[] arguments, Func<SiloOptions, OptionSources, CancellationToken, Task<int>> run)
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
        using var stop = new StopSignals();
        try
        {
            var sources = OptionSources.Read(arguments);
            var options = SiloOptionsReader.Read(sources.Configuration);
            foreach (string warning in sources.Warnings)
                Report(warning);
            // Checked before the data is opened, so that a failed start changes nothing.
            ListenEndpoints.ExpectFree(options);
            return await run(await EarlierData.FindAsync(options, sources, stop.Token), sources, stop.Token);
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

    /// <summary>Runs a silo that accepts writes.</summary>
    public static async Task<int> ServeAsync(SiloOptions options, OptionSources sources, CancellationToken stop)
    {
        bool awaitsImport = false;
        if (sources.ZooCfg is { } zooCfg)
        {
            options = ZooCfgStart.AddEnsemble(zooCfg.File, options);
            awaitsImport = await ZooCfgStart.PrepareAsync(zooCfg, options, stop);
        }
        if (options.IsEnsemble)
            return await EnsembleSilo.RunAsync(options, sources.Configuration, awaitsImport, stop);
        await using var store = await SiloStore.OpenAsync(options, stop);
        return await SiloHost.RunAsync(options, sources.Configuration, store, stop);
    }

    /// <summary>Writes a line for the operator. It can quote a file, whose control characters must not reach the terminal.</summary>
    public static void Report(string message) =>
        Console.Error.WriteLine($"coordination: {string.Concat(message.Select(static c => char.IsControl(c) ? '?' : c))}");
}
