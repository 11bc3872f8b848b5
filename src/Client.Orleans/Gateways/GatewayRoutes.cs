using System.Net;
using Coordination.Grains;
using Microsoft.AspNetCore.Connections;
using Orleans.Serialization;

namespace Coordination.Client.Gateways;

/// <summary>Chooses the end points for Orleans, from its connections, the list of silos and the configured addresses.</summary>
/// <remarks>A silo is reached through the connection that it has, or else at its advertised address. The configured addresses, the
/// seeds, are used while some silo has neither, or the list is outdated. Thread-safe.</remarks>
internal sealed class GatewayRoutes(GatewayAddress[] seeds, Serializer serializer)
{
    private static readonly TimeSpan s_urgentPeriod = TimeSpan.FromMilliseconds(400);
    private static readonly TimeSpan s_period = TimeSpan.FromSeconds(3);

    private readonly Lock _lock = new();
    private readonly List<GatewayLink> _links = [];
    private readonly Dictionary<GatewayAddress, GatewayLink> _lastLinks = [];
    // Their advertised addresses lead to silos that are not listed.
    private readonly HashSet<ListedGateway> _misleading = [];
    private Dictionary<ListedGateway, GatewayAddress> _listed = [];
    private bool _isCurrent;
    // Whether an advertised address has ever led to its silo, so that the client shares the silos' view of the network.
    private bool _isInside;
    private volatile bool _hasReadPreamble;

    /// <summary>Whether any connection has ever named its silo and its cluster.</summary>
    public bool HasReadPreamble => _hasReadPreamble;

    public GatewayLink[] Links
    {
        get
        {
            lock (_lock)
                return [.. _links];
        }
    }

    /// <summary>Whether all connections lead to one of several silos through a proxy, which may choose another next time.</summary>
    public bool DependsOnProxy
    {
        get
        {
            lock (_lock)
            {
                return _links.Select(static link => link.Silo).Where(static silo => silo is not null).Distinct().Count() <= 1
                    && _listed.Count > 1 && !_isInside;
            }
        }
    }

    /// <summary>The seeds, each with the connection that best explains a failure.</summary>
    public (GatewayAddress Address, GatewayLink? Link)[] ReadSeeds()
    {
        lock (_lock)
            return [.. seeds.Select(seed => (seed, _lastLinks.GetValueOrDefault(seed)))];
    }

    public Task CheckSeedsAsync(CancellationToken cancellationToken)
    {
        lock (_lock)
            return Task.WhenAll([.. seeds.Select(seed => seed.CheckAsync(s_urgentPeriod, cancellationToken))]);
    }

    public void SetList(ListedGateway[] gateways, CancellationToken cancellationToken)
    {
        lock (_lock)
        {
            var earlier = _listed;
            _listed = gateways.Distinct().ToDictionary(
                static one => one, one => earlier.GetValueOrDefault(one) ?? new(GatewayAddress.EndPointOf(one.Host, one.Port)));
            _misleading.IntersectWith(gateways);
            _isCurrent = true;
            foreach (var added in _listed.Values.Except(earlier.Values))
                _ = added.CheckAsync(s_period, cancellationToken);
        }
    }

    public void MarkOutdated()
    {
        lock (_lock)
            _isCurrent = false;
    }

    /// <summary>Returns the end points to use now, and checks the needed addresses in the background.</summary>
    public IPEndPoint[] Choose(CancellationToken cancellationToken)
    {
        lock (_lock)
        {
            var period = _isCurrent ? s_period : s_urgentPeriod;
            var leaving = _links.Where(link => _isCurrent && link.Silo is not null && !IsListed(link)).ToList();
            var chosen = _links.Except(leaving).Select(static link => link.EndPoint).ToList();
            bool needsSeeds = !_isCurrent || _listed.Count == 0;
            foreach (var (gateway, address) in _listed)
            {
                if (_links.Find(link => gateway.Silo.Equals(link.Silo)) is { } own)
                {
                    _isInside |= address.Resolved.Contains(own.EndPoint) && !IsShared(gateway);
                    continue;
                }
                _ = address.CheckAsync(period, cancellationToken);
                var reachable = _misleading.Contains(gateway) ? [] : address.Reachable;
                chosen.AddRange(reachable.Take(1));
                needsSeeds |= reachable.Length == 0;
            }
            foreach (var seed in needsSeeds ? seeds : [])
            {
                _ = seed.CheckAsync(period, cancellationToken);
                chosen.AddRange(seed.Reachable);
            }
            IPEndPoint[] usable = [.. chosen.Except(leaving.Select(static link => link.EndPoint))];
            return usable.Length > 0 ? usable : [.. seeds.SelectMany(static seed => seed.Resolved).Distinct()];
        }
    }

    /// <summary>The first middleware of each connection.</summary>
    public async Task TrackAsync(ConnectionContext connection, ConnectionDelegate next)
    {
        var link = new GatewayLink(connection, serializer, Verify);
        connection.Features.Set(link);
        lock (_lock)
        {
            _links.Add(link);
            foreach (var seed in seeds.Where(seed => seed.Resolved.Contains(link.EndPoint)))
                _lastLinks.TryAdd(seed, link);
        }
        try
        {
            await next(connection).ConfigureAwait(false);
        }
        finally
        {
            // A silo responds only on a client's newest connection, and does not return to an older one.
            foreach (var twin in Remove(link))
                twin.Abort("another connection to the same silo has ended");
        }
    }

    private bool IsListed(GatewayLink link) => _listed.Keys.Any(gateway => gateway.Silo.Equals(link.Silo));

    private bool IsShared(ListedGateway gateway) =>
        _listed.Keys.Count(one => one.Host == gateway.Host && one.Port == gateway.Port) > 1;

    // Outside the silos' network, an advertised address such as 127.0.0.1:30000 can belong to another cluster of the same name.
    private void Verify(GatewayLink link)
    {
        if (link is { Silo: not null, Cluster: not null })
            _hasReadPreamble = true;
        lock (_lock)
        {
            if (IsListed(link) || (_isInside && !_isCurrent) || seeds.Any(seed => seed.Resolved.Contains(link.EndPoint)))
                return;
            if (!_isInside)
                _misleading.UnionWith(_listed.Keys.Where(gateway => _listed[gateway].Resolved.Contains(link.EndPoint)));
        }
        throw new ConnectionAbortedException($"{link.EndPoint} leads to {link.Silo}, which is not among the cluster's silos");
    }

    // An attempt in progress knows no cause yet. A silo that rejects a client can reset the connection before its introduction has
    // arrived, so an earlier attempt can know more.
    private void KeepForExplanation(GatewayLink ended)
    {
        foreach (var seed in seeds.Where(seed => seed.Resolved.Contains(ended.EndPoint)))
        {
            if (ended.Silo is not null || _lastLinks.GetValueOrDefault(seed)?.Silo is null)
                _lastLinks[seed] = ended;
        }
    }

    private List<GatewayLink> Remove(GatewayLink link)
    {
        lock (_lock)
        {
            _links.Remove(link);
            KeepForExplanation(link);
            foreach (var address in seeds.Concat(_listed.Values))
                address.Doubt(link.EndPoint);
            _isCurrent &= _links.Count > 0;
            return _links.FindAll(other => link.Silo?.Equals(other.Silo) == true);
        }
    }
}
