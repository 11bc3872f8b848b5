using System.Net;
using Coordination.Hosting.Diagnosing;
using Coordination.Inspection.Diagnosing;
using Coordination.Server.Cluster;
using Coordination.Storage;
using Microsoft.AspNetCore.Connections;
using Orleans.Runtime;

namespace Coordination.Hosting.Clustering;

/// <summary>Allows connections without a proof on the silo port, while the table of silos has a silo of 0.7.0.</summary>
/// <remarks>This file serves only the upgrade from 0.7.0 and its rollback. Only members can change the table, so no stranger can
/// turn the proof off.</remarks>
internal sealed class UnprovedSilos(ISiloTable table, ClusterView cluster) : IChecks
{
    /// <summary>Follows the options in the entry of a silo that proves its membership. A leader of 0.7.0 would drop a new field of
    /// the entry, but keeps its options, and ignores a word among them that has no value.</summary>
    public const string MarkInOptions = " proves";

    /// <summary>Follows the name of such a silo in Orleans, whose table has the addresses of the silo ports.</summary>
    public const string MarkInName = "+";

    private static readonly TimeSpan s_maxRead = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_pauseBeforeRead = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan s_checkInterval = TimeSpan.FromMilliseconds(500);

    private readonly Lock _lock = new();
    private Task<bool>? _nextRead;

    private bool AreKnown => cluster.Silos.Any(IsUnproved);

    /// <summary>Reads the table, because a silo that was rolled back can call before this silo's next heartbeat.</summary>
    public async Task<bool> ExistAsync(CancellationToken closed)
    {
        Task<bool> read;
        lock (_lock)
            read = _nextRead is { IsCompleted: false } ? _nextRead : _nextRead = ReadAsync();
        await ((Task)read).WaitAsync(closed).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return !closed.IsCancellationRequested && await read;
    }

    /// <summary>Whether the silo at an address may be unable to check a proof.</summary>
    /// <remarks>Upgraded silos use the proof among each other from the start. Otherwise the end of the upgrade would close their
    /// connections, and the calls in flight would time out.</remarks>
    public async Task<bool> MayBeAtAsync(EndPoint? address, ClusterMembershipSnapshot members, CancellationToken closed)
    {
        var latest = members.Members.Values.Where(member => member.SiloAddress.Endpoint.Equals(address))
            .MaxBy(static member => member.SiloAddress.Generation);
        if (latest is { Status: not SiloStatus.Dead } && latest.Name.Contains(MarkInName, StringComparison.Ordinal))
            return false;
        return await ExistAsync(closed);
    }

    /// <summary>Serves a connection without a proof, and closes it when the last silo of 0.7.0 has left the table.</summary>
    public async Task ServeAsync(ConnectionContext connection, ConnectionDelegate next)
    {
        var serving = next(connection);
        while (!serving.IsCompleted)
        {
            await serving.WaitAsync(s_checkInterval).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (serving.IsCompleted || AreKnown || await ExistAsync(connection.ConnectionClosed))
                continue;
            connection.Abort(new ConnectionAbortedException("all silos now prove their membership"));
            break;
        }
        await serving;
    }

    public IEnumerable<Finding> Find(string address) => cluster.Silos.Where(IsUnproved).Select(static silo => Finding.Warning(
        Causes.OpenSiloPort, $"The silo ports accept peers without a proof, because silo {silo.Number} cannot give one.",
        $"The silo at {silo.Entry.ClientAddress} runs the previous version.",
        "Upgrade that silo. Until then, let only silos reach --silo-port."));

    // An entry without options belongs to an even older silo, beside which this one does not serve.
    private static bool IsUnproved(SiloRecord silo) =>
        silo.Entry.Options?.Contains(MarkInOptions, StringComparison.Ordinal) == false;

    // Because of the pause, a flood of connections causes at most ten reads per second.
    private async Task<bool> ReadAsync()
    {
        await Task.Delay(s_pauseBeforeRead);
        using var timeout = new CancellationTokenSource(s_maxRead);
        try
        {
            return (await table.ReadAsync(timeout.Token).WaitAsync(timeout.Token)).Any(IsUnproved);
        }
        catch (Exception failure) when (failure is LogUnavailableException or OperationCanceledException)
        {
            return AreKnown;
        }
    }
}
