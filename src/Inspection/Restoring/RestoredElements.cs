using Coordination.Client;
using Coordination.Client.Recipes;
using Coordination.Inspection.Copying;
using Coordination.Inspection.Trees;
using Coordination.Protocol;

namespace Coordination.Inspection.Restoring;

/// <summary>Lets the elements of queues keep their ids. An id follows from the creation of a znode, so an element that is created
/// again gets a name that contains its id, and that has the same place in the queue.</summary>
internal static class RestoredElements
{
    /// <returns>Whether the ids of all elements are known.</returns>
    public static async Task<bool> KeepIdsAsync(
        ICoordinationClient client, EarlierTree earlier, CancellationToken cancellationToken)
    {
        var parents = earlier.Znodes.Select(static znode => Paths.Parent(znode.Path)).ToHashSet();
        var elements = earlier.Znodes.Index().Where(one => NeedsId(one.Item) && !parents.Contains(one.Item.Path)).ToList();
        var renamed = new HashSet<string>();
        bool areKnown = true;
        await foreach (var ((index, element), present) in ReadAhead.SelectAsync(elements, one => ReadStatAsync(one.Item.Path)))
        {
            if (element.Creation is not var (zxid, time))
            {
                areKnown &= present is not null;
                continue;
            }
            if (present?.Czxid == zxid)
                continue;
            // The names of a queue begin at 0 again after it was empty, so another element can have this one.
            if (present is not null)
                earlier.Absent.Add(element.Path);
            var id = ElementId.Of(ChrootPath.ToServer(ServerPaths.RootOf(client), element.Path), zxid, time);
            string path = Paths.Child(Paths.Parent(element.Path)!, ElementName.WithId(NameOf(element), id));
            earlier.Znodes[index] = element with { Path = path };
            renamed.Add(path);
        }
        // An earlier undo may have restored them already.
        earlier.Absent.RemoveAll(renamed.Contains);
        return areKnown;

        Task<Stat?> ReadStatAsync(string path) =>
            PermittedReads.OrAsync<Stat?>(null, () => client.ExistsAsync(path, cancellationToken).AsTask());
    }

    private static string NameOf(ZnodeContent znode) => znode.Path[(znode.Path.LastIndexOf('/') + 1)..];

    // Other applications can use such names too, but only queues frame their data.
    private static bool NeedsId(ZnodeContent znode) => !znode.KeepsAcl && QueueElement.IsFramed(znode.Data.Span)
        && NameOf(znode) is var name && ElementName.IsName(name) && ElementName.IdOf(name) is null;
}
