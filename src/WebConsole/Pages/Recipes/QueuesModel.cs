using Coordination.Inspection.Scheduling;
using Coordination.WebConsole.Reading;

namespace Coordination.WebConsole.Pages.Recipes;

/// <summary>The queues whose paths contain a text. Those with problems come first.</summary>
public sealed record QueuesModel(IReadOnlyList<QueueState> Queues, IReadOnlyList<string> Notes, string Search)
{
    private const int MaxShown = 200;

    internal static async Task<QueuesModel> ReadAsync(ConsoleRequest request)
    {
        string search = request.Query("search");
        var scan = new TreeScan(request);
        var (all, note) = await QueueReader.ReadAsync(await request.GetClientAsync(), scan.ReadAsync(request.Path), request.Token);
        var queues = all.FindAll(queue => queue.Path.Contains(search, StringComparison.OrdinalIgnoreCase));
        var notes = scan.Notes;
        if (note is not null)
            notes.Add(note);
        if (queues.Count > MaxShown)
            notes.Add($"Only {MaxShown} of {Display.Number(queues.Count)} queues are shown. Search for a path to see others.");
        return new QueuesModel([.. queues.OrderByDescending(static queue => queue.HasProblem).Take(MaxShown)], notes, search);
    }
}
