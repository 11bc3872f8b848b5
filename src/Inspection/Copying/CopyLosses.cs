using Coordination.Client;
using Coordination.Protocol;

namespace Coordination.Inspection.Copying;

/// <summary>The properties of a subtree that its copy lacks. A copy warns of them, and a move needs the user's consent.</summary>
internal sealed class CopyLosses
{
    // The first text for each cause. Comparisons add to it from several threads.
    private readonly OrderedDictionary<string, string> _texts = [];

    /// <summary>The losses, in lower case and without a full stop.</summary>
    public IReadOnlyList<string> Texts
    {
        get
        {
            lock (_texts)
                return [.. _texts.Values];
        }
    }

    public void AddUnknownTypes() => Add(
        "unknown",
        "the server does not report the types of znodes, so any containers and znodes with a time to live become persistent");

    public void AddTimeToLive(string path) =>
        Add("ttl", $"the server of the copy allows no time to live, so znodes such as {path} become persistent");

    public void AddCounters(string text) => Add("counters", text);

    public void AddQuota(string path, string cause) => Add("quota", $"the quota of {path} is not moved, because {cause}");

    /// <param name="copy">The znode as it should be.</param>
    /// <param name="existing">The type of the znode at its path; null if the server does not report it.</param>
    public void CompareTypes(ZnodeContent copy, CreateOptions? existing)
    {
        bool differs = existing is null
            ? copy.Options.Mode != CreateMode.Persistent
            : (existing.Mode, existing.TimeToLive) != (copy.Options.Mode, copy.Options.TimeToLive);
        string relation = existing is null ? "may differ" : "differs";
        if (differs)
            Add("existing", $"existing znodes such as {copy.Path} keep their own type, which {relation} from that of their source");
    }

    private void Add(string cause, string text)
    {
        lock (_texts)
            _texts.TryAdd(cause, text);
    }
}
