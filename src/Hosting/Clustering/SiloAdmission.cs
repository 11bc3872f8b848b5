using Coordination.Grains.SiloPort;
using Microsoft.AspNetCore.Connections;
using Orleans;
using Orleans.Configuration;
using Orleans.Runtime;
using Orleans.Serialization;

namespace Coordination.Hosting.Clustering;

/// <summary>Lets only the silos of the own membership table call this one.</summary>
/// <remarks>A silo on a copy of the data has the name, the certificates and the session passwords of the cluster, and finds its
/// silos in the copied table. It would end their sessions through their grains. But it has added itself only to the copy.</remarks>
internal sealed partial class SiloAdmission(IServiceProvider services, ILogger<SiloAdmission> logger)
{
    private const int MillisecondsBetweenWarnings = 60_000;

    // A starting silo connects shortly before it adds its row, to announce the death of its predecessor.
    private static readonly TimeSpan _maxWait = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan _pause = TimeSpan.FromMilliseconds(200);

    private readonly Lock _lock = new();
    private Task<MembershipTableData?>? _reading;
    private long _nextWarning;

    /// <summary>Checks both directions: a connection carries the calls of both sides, and a copy can have got the address of a
    /// member that has stopped.</summary>
    public static void Install(IServiceCollection services) => services.AddSingleton<SiloAdmission>()
        .AddOptions<SiloConnectionOptions>().Configure<SiloAdmission>(static (connections, admission) =>
        {
            connections.ConfigureSiloInboundConnection(silo => silo.Use(admission.Guard));
            connections.ConfigureSiloOutboundConnection(silo => silo.Use(admission.Guard));
        });

    private ConnectionDelegate Guard(ConnectionDelegate next) => async connection =>
    {
        var transport = connection.Transport;
        var closed = connection.ConnectionClosed;
        connection.Transport = new SiloPipe(transport, services.GetRequiredService<Serializer>(), silo => AdmitAsync(silo, closed));
        try
        {
            await next(connection);
        }
        finally
        {
            connection.Transport = transport;
        }
    };

    private async Task<bool> AdmitAsync(SiloAddress silo, CancellationToken closed)
    {
        var known = services.GetRequiredService<IClusterMembershipService>();
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(closed);
        timeout.CancelAfter(_maxWait);
        MembershipTableData? table = null;
        try
        {
            // Known silos need no read, so they also connect while the table is unavailable.
            while (!known.CurrentSnapshot.Members.ContainsKey(silo))
            {
                table = await ShareReadAsync().WaitAsync(timeout.Token);
                if (table?.TryGet(silo) is not null)
                    break;
                await Task.Delay(_pause, timeout.Token);
            }
            return true;
        }
        catch (OperationCanceledException)
        {
            if (table is not null)
                Warn(silo);
            return false;
        }
    }

    // However many connections wait, one read runs at a time.
    private Task<MembershipTableData?> ShareReadAsync()
    {
        lock (_lock)
        {
            if (_reading is not { IsCompleted: false })
                _reading = Task.Run(TryReadAsync);
            return _reading;
        }
    }

    private async Task<MembershipTableData?> TryReadAsync()
    {
        try
        {
            return await services.GetRequiredService<IMembershipTable>().ReadAllAsync(CancellationToken.None);
        }
        catch (Exception failure)
        {
            // The port opens before Orleans initializes the table. Orleans reports an outage itself.
            LogMembersUnreadable(failure);
            return null;
        }
    }

    private void Warn(SiloAddress silo)
    {
        long now = Environment.TickCount64;
        if (now < Volatile.Read(ref _nextWarning))
            return;
        Volatile.Write(ref _nextWarning, now + MillisecondsBetweenWarnings);
        LogUnknownSilo(silo);
    }

    [LoggerMessage(Level = LogLevel.Warning, Message =
        "Rejecting the silo {Silo}, which is not in the table of members. It may run on a copy of this cluster's data")]
    private partial void LogUnknownSilo(SiloAddress silo);

    [LoggerMessage(Level = LogLevel.Debug, Message = "Cannot read the table of members for a new connection; retrying")]
    private partial void LogMembersUnreadable(Exception e);
}
