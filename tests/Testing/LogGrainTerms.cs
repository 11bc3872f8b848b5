namespace Coordination.Testing;

/// <summary>Reads from the output of silos on PostgreSQL whether they forward their writes to the log grain.</summary>
public static class LogGrainTerms
{
    public const string TakesTurns = "Taking turns with the other silos";

    private const string Writes = "Forwarding writes to the log grain on this silo";
    private const string Forwards = "Forwarding writes to the log grain on another silo";

    /// <summary>Returns the message with which a silo has last changed its way to write; null if there is none.</summary>
    public static string? StateOf(SiloProcess silo)
    {
        string output = silo.Output;
        return new[] { Writes, Forwards, TakesTurns }
            .Where(state => output.Contains(state, StringComparison.Ordinal))
            .MaxBy(state => output.LastIndexOf(state, StringComparison.Ordinal));
    }

    /// <summary>Returns the index of the silo to which all others forward; null if there is none.</summary>
    public static int? WriterOf(IEnumerable<SiloProcess> silos)
    {
        List<string?> states = [.. silos.Select(StateOf)];
        bool isTerm = states.Contains(Writes) && states.Count(static state => state == Forwards) == states.Count - 1;
        return isTerm ? states.IndexOf(Writes) : null;
    }

    /// <summary>Waits for a term, and returns the index of its writer.</summary>
    public static async Task<int> FindWriterAsync(IReadOnlyList<SiloProcess> silos)
    {
        int? writer = null;
        await Wait.UntilAsync(
            async () =>
            {
                // A term begins after writes of several silos. This opens and closes sessions, which leaves the tree unchanged.
                foreach (var silo in silos)
                    await silo.WaitUntilReadyAsync();
                writer = WriterOf(silos);
                return writer is not null;
            },
            () => $"the silos do not forward to the log grain:\n{string.Join('\n', silos.Select(static silo => silo.Output))}");
        return writer!.Value;
    }
}
