namespace Coordination.Client.Gateways;

/// <summary>Closes useless connections, which Orleans would keep for minutes, so that it dials again.</summary>
/// <remarks>It counts ticks instead of time, so that a pause of the client does not look like silence.</remarks>
internal sealed class LinkWatchdog(GatewayRoutes routes)
{
    // Early enough for several attempts within the default timeout of a session.
    private const int MaxSilentBehindProxy = 5;
    private const int MaxFailures = 2;
    // A firewall or a NAT can forget all connections, and accept new ones. A session gives up its own connection after this time.
    private const int MaxSilentAtFirst = 8;
    // As long as the calls of a connection wait. The same address can lead to a new host by then.
    private const int MaxSilent = 40;

    private GatewayLink[] _previous = [];
    private int _silentTicks;
    private int _failures;

    /// <summary>Notes whether a silo has answered a read of the list with an error, as it does while it stops.</summary>
    public void Note(bool hasFailed) => _failures = hasFailed ? _failures + 1 : 0;

    public void Tick()
    {
        var links = routes.Links;
        int receiving = links.Count(static link => link.TakeReceived());
        _silentTicks = receiving > 0 ? 0 : _silentTicks + 1;
        if (links.Length == 0 || links.Except(_previous).Any())
            _failures = 0;
        // Later attempts get more time, in case all silos are only slow.
        bool isUseless = _silentTicks is >= MaxSilentBehindProxy and < MaxSilent / 2 || _failures >= MaxFailures;
        bool isForgotten = _silentTicks == MaxSilentAtFirst || (_silentTicks > 0 && _silentTicks % MaxSilent == 0);
        if ((isUseless && routes.DependsOnProxy) || isForgotten)
        {
            foreach (var link in links.Intersect(_previous))
                link.Abort("the silo does not serve this client");
        }
        _previous = links;
    }
}
