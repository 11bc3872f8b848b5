using System.Text.RegularExpressions;
using Coordination.Server.Cluster;
using Orleans;
using Orleans.Runtime;

namespace Coordination.Hosting.Logging;

/// <summary>Which silos are known to leave the Orleans cluster on purpose. Thread-safe.</summary>
/// <remarks>An address includes the generation of its silo. So the crash of a successor at the same port is no planned
/// stop.</remarks>
internal sealed partial class PlannedStops(ClusterView cluster) : ISiloStatusListener
{
    // Orleans no longer mentions a silo some minutes after its stop.
    private const int MaxSilos = 1024;

    private readonly Lock _lock = new();
    private readonly OrderedDictionary<string, bool> _left = [];
    private volatile bool _isStopping, _lacksTable;

    /// <summary>Whether this silo stops.</summary>
    public bool IsStopping => _isStopping;

    /// <summary>Whether this silo stops without Orleans' membership table, and has logged that.</summary>
    public bool LacksTable => _isStopping && _lacksTable;

    public void BeginStop() => _isStopping = true;

    public void NoteMissingTable() => _lacksTable = true;

    // Only a silo itself writes these states.
    public void SiloStatusChangeNotification(SiloAddress updatedSilo, SiloStatus status)
    {
        if (status is SiloStatus.ShuttingDown or SiloStatus.Stopping)
            Add(updatedSilo.ToString());
    }

    /// <summary>Notes the silos whose announcement this silo may have missed.</summary>
    public void Note(MembershipTableData table)
    {
        foreach (var (silo, _) in table.Members)
        {
            SiloStatusChangeNotification(silo.SiloAddress, silo.Status);
            // A silo that ends its stop votes for its own death. After a crash, the votes are those of other silos.
            if (silo is { Status: SiloStatus.Dead, SuspectTimes: [var only] } && only.Item1.Equals(silo.SiloAddress))
                Add(silo.SiloAddress.ToString());
        }
    }

    /// <summary>Whether a text has the Orleans address of a silo that has left on purpose.</summary>
    public bool AreNamedIn(string text) => Address().Matches(text).Any(HasLeft);

    [GeneratedRegex(@"\bS[\[\]0-9a-f:.%]+:(?<generation>[0-9]+)")]
    private static partial Regex Address();

    private bool HasLeft(Match address)
    {
        // A server that was removed from its ensemble can no longer write its state. In an ensemble, the generation is the number
        // of the silo's registration.
        if (long.TryParse(address.Groups["generation"].ValueSpan, out long generation) && cluster.IsOfRemovedServer(generation))
            Add(address.Value);
        lock (_lock)
            return _left.ContainsKey(address.Value);
    }

    private void Add(string address)
    {
        lock (_lock)
        {
            if (_left.TryAdd(address, true) && _left.Count > MaxSilos)
                _left.RemoveAt(0);
        }
    }
}
