using Coordination.Client.Recipes;
using Coordination.Inspection.Scheduling;
using Coordination.WebConsole.Servers;

namespace Coordination.WebConsole.Reading;

/// <summary>Describes a queue as a <see cref="Recipe"/>, with its first elements.</summary>
internal static class QueueRecipe
{
    /// <summary>How many names of each queue the survey must keep.</summary>
    public const int NamesNeeded = MaxWaitingShown + RecipeReport.MaxParticipants;

    private const int MaxWaitingShown = 10;

    public static async Task<Recipe> ReadAsync(
        ICoordinationClient client, QueueState queue, Func<long, SessionInfo?> sessionOf, CancellationToken cancellationToken)
    {
        var names = queue.Claims.Keys.Take(RecipeReport.MaxParticipants)
            .Concat(queue.FirstNames.Where(name => !queue.Claims.ContainsKey(name)).Take(MaxWaitingShown));
        var elements = await Task.WhenAll(names.Select(ReadElementAsync));
        return new Recipe(
            queue.Path, "queue", queue.Claimed, Math.Max(0, queue.Length - queue.Claimed), [.. elements.OfType<Participant>()]);

        async Task<Participant?> ReadElementAsync(string name)
        {
            string path = Paths.Child(queue.Folder, name);
            if (await PermittedReads.DataAsync(client, path, cancellationToken) is not { } znode)
                return null;
            bool isClaimed = queue.Claims.TryGetValue(name, out var claim);
            var since = Times.FromUnix((isClaimed ? claim : znode.Stat).Ctime);
            return new Participant(path, isClaimed, since, Participant.Preview(QueueElement.DecodeIfFramed(znode.Data).Span))
            {
                Session = sessionOf(claim.EphemeralOwner),
            };
        }
    }
}
