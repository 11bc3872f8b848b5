using Coordination.Inspection.Diagnosing;
using Coordination.Server.Fairness;
using Coordination.Server.Memory;
using static Coordination.Hosting.Diagnosing.Amounts;

namespace Coordination.Hosting.Diagnosing;

/// <summary>Names the clients that this silo slows down.</summary>
internal sealed class SharingChecks(SlowedClients slowed, MemoryBudget memory) : IChecks
{
    private const int MaxFindings = 5;

    public static string Describe(SlowedClient client, string address) => client.Reason switch
    {
        SlowReason.Writes => $"{address} delays {Name(client)}: it writes more than its share.",
        SlowReason.Memory => $"{address} delays {Name(client)}: its connections hold the most memory.",
        SlowReason.Disconnected => $"{address} has disconnected {Name(client)}: its connections held the most memory.",
        SlowReason.Stalled => $"{address} has disconnected {Name(client)}: it held memory, and had stopped reading or sending.",
        SlowReason.Events => $"{address} has disconnected {Name(client)}: it received more events than the silo could send.",
        SlowReason.Limit => $"{address} delays {Name(client)}: an operator has limited it.",
        _ => $"{address} rejects {Name(client)}: an operator has blocked it.",
    };

    public IEnumerable<Finding> Find(string address) => slowed.Read().Take(MaxFindings).Select(client => Finding.Warning(
        Causes.SlowedClient, Describe(client, address), EvidenceOf(client), client.Reason switch
        {
            SlowReason.Writes => "Other clients go first. Find its paths with coordination top. If this is no bulk load, fix the "
                + "application, or use coordination restrict.",
            SlowReason.Memory or SlowReason.Disconnected => "Check whether the application reads its responses and events, and "
                + "whether it leaks watches. If it needs this memory, raise --connection-memory-limit.",
            SlowReason.Stalled => "Check whether the application's process hangs or pauses, and check its network.",
            SlowReason.Events => "Find the writer with coordination top, and spread the watchers with coordination rebalance.",
            _ => "When the application is fixed, run coordination restrict CLIENT --lift. This finding stays for a minute longer.",
        }));

    // A login is text of a client.
    private static string Name(SlowedClient client) => Inspection.Printable.Line(client.Principal);

    private string EvidenceOf(SlowedClient client) => string.Join(' ', ((string[])
    [
        client.SessionId == 0 ? "" : $"Its latest such session is 0x{client.SessionId:x}.",
        client.Delay == TimeSpan.Zero ? "" : $"Its sessions have waited for {Duration(client.Delay)} together.",
        client.Reason is SlowReason.Memory or SlowReason.Disconnected or SlowReason.Stalled or SlowReason.Events
            ? $"All connections now hold {Megabytes(memory.Used)}; the limit is {Megabytes(memory.Limit)}."
            : "",
    ]).Where(static sentence => sentence is not ""));
}
