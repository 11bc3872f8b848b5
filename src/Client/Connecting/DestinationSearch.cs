using System.Buffers.Binary;
using Coordination.Protocol;

namespace Coordination.Client.Connecting;

/// <summary>A connection to a silo that would take the session.</summary>
/// <param name="Server">The silo's address.</param>
/// <param name="Transport">The connection, which has no session yet.</param>
/// <param name="Room">How many fewer sessions that silo has than the current one.</param>
internal sealed record Destination(ServerAddress Server, ITransportConnection Transport, int Room);

/// <summary>Looks for the emptiest silo that the client can reach and log in to, while the session stays where it is.</summary>
/// <remarks>The session later moves on the connection of the probe, because a load balancer or Orleans can lead each connection to
/// another silo.</remarks>
internal sealed class DestinationSearch(ClientContext context, Connector connector, ServerConnection current)
{
    private const int MaxProbes = 8;
    private const int ProbesOfOnlyAddress = 4;

    private static readonly TimeSpan s_probeTimeout = TimeSpan.FromSeconds(2);

    /// <returns>Null if there is none, or if the search was cancelled.</returns>
    internal async Task<Destination?> RunAsync(CancellationToken cancellationToken)
    {
        var servers = await ChooseServersAsync(cancellationToken).ConfigureAwait(false);
        var probed = await Task.WhenAll(servers.Select(server => TryProbeAsync(server, cancellationToken))).ConfigureAwait(false);
        var found = probed.OfType<Destination>().OrderByDescending(static one => one.Room).ToList();
        bool isUsable = found.Count > 0 && await TryOutAsync(found[0], cancellationToken).ConfigureAwait(false);
        foreach (var unused in found.Skip(isUsable ? 1 : 0))
            await unused.Transport.DisposeAsync().ConfigureAwait(false);
        return isUsable ? found[0] : null;
    }

    private async Task<IEnumerable<ServerAddress>> ChooseServersAsync(CancellationToken cancellationToken)
    {
        var lookups = context.Target.Servers.Distinct().Select(entry => NameLookup.RunAsync(entry, context.Options)).ToList();
        Task resolving = Task.WhenAll(lookups);
        await resolving.WaitAsync(s_probeTimeout, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        var resolved = lookups.Where(static lookup => lookup.IsCompleted).SelectMany(static lookup => lookup.Result.Servers);
        var others = NameLookup.Distinct(resolved, context.Options).Where(server => server != current.Server).ToList();
        return others.Count > 0 ? others.Shuffle().Take(MaxProbes) : Enumerable.Repeat(current.Server, ProbesOfOnlyAddress);
    }

    private async Task<Destination?> TryProbeAsync(ServerAddress server, CancellationToken cancellationToken)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        timeout.CancelAfter(s_probeTimeout);
        ITransportConnection? transport = null;
        try
        {
            transport = await connector.DialAsync(server, s_probeTimeout, timeout.Token).ConfigureAwait(false);
            int room = await ProbeAsync(transport, timeout.Token).ConfigureAwait(false);
            if (room > 0)
                return new Destination(server, transport, room);
        }
        catch (Exception exception)
        {
            context.Log.NotMoving(server, exception.GetBaseException().Message);
        }
        if (transport is not null)
            await transport.DisposeAsync().ConfigureAwait(false);
        return null;
    }

    // A login follows the attachment, so its failure would cost the session its connection. A short session tries it first, and
    // also shows that the silo can write to the log.
    private async Task<bool> TryOutAsync(Destination destination, CancellationToken cancellationToken)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        timeout.CancelAfter(2 * s_probeTimeout);
        try
        {
            var trial = await connector.OpenTrialAsync(destination.Server, timeout.Token).ConfigureAwait(false);
            await using (trial.Transport.ConfigureAwait(false))
                await Handshake.CloseAsync(trial.Transport, timeout.Token).ConfigureAwait(false);
            bool keepsTimeout = TimeSpan.FromMilliseconds(trial.Response.TimeoutMilliseconds) >= current.Session.Timeout;
            // Other clients may have taken the room meanwhile.
            return keepsTimeout && await ProbeAsync(destination.Transport, timeout.Token).ConfigureAwait(false) > 0;
        }
        catch (Exception exception)
        {
            context.Log.NotMoving(destination.Server, exception.GetBaseException().Message);
            return false;
        }
    }

    // A standalone silo of 0.8.0 responds that the session has expired. That response begins with 0, too.
    private async Task<int> ProbeAsync(ITransportConnection transport, CancellationToken cancellationToken)
    {
        var session = current.Session;
        var probe = new ConnectRequest(
            Spreading.ProbeZxid, (int)session.Timeout.TotalMilliseconds, session.Id, session.Password.ToArray(), ReadOnly: false);
        byte[] response = await Handshake.SendAsync(transport, probe, cancellationToken).ConfigureAwait(false);
        return BinaryPrimitives.ReadInt32BigEndian(response);
    }
}
