using System.Net;
using Coordination.Cluster.Tests.Histories.Logs;
using Coordination.Cluster.Tests.Histories.Recording;

namespace Coordination.Cluster.Tests.Histories.Faults;

/// <summary>Servers in which a run can inject faults.</summary>
internal interface IServers : IAsyncDisposable
{
    IReadOnlyList<IPEndPoint> EndPoints { get; }

    /// <summary>The maximum age of a response compared with what other clients have received.</summary>
    TimeSpan MaxStaleness { get; }

    /// <summary>Whether the database can be replaced by one without the last writes.</summary>
    bool MayLoseWrites { get; }

    /// <summary>The writes that were lost with a database; null if there were none.</summary>
    Loss? Loss { get; }

    /// <summary>Injects random faults until cancellation, and then waits until the servers have recovered.</summary>
    Task InjectFaultsAsync(FaultLog faultLog, Random random, CancellationToken stopping);

    Task<bool> AnyIsOpenAsync(IReadOnlyCollection<long> sessions, CancellationToken cancellationToken);

    /// <summary>Reads the log. The servers cannot be used afterwards.</summary>
    Task<CommittedLog> ReadLogAsync(CancellationToken cancellationToken);
}
