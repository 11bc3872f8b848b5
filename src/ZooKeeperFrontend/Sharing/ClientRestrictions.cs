using System.Net;
using Coordination.Engine.Security;
using Coordination.Protocol;
using Coordination.Server.Fairness;
using Coordination.ZooKeeperFrontend.Serving;

namespace Coordination.ZooKeeperFrontend.Sharing;

/// <summary>An operator's limit or block.</summary>
/// <param name="Client">The login or the address, as <see cref="Principal.NameOf"/> writes it.</param>
/// <param name="Pacer">Shared by all its connections to this silo; null for a block.</param>
internal sealed record ClientRestriction(string Client, RequestPacer? Pacer);

/// <summary>The limits and blocks that are in force on this silo.</summary>
internal sealed class ClientRestrictions(TimeProvider time)
{
    private readonly MarkedSessions<string> _blockedSessions = new(time);
    private volatile Dictionary<string, ClientRestriction> _byClient = [];

    /// <summary>Another object after each change.</summary>
    public object Version => _byClient;

    /// <param name="all">Each client with its requests per second, which are 0 for a block.</param>
    public void Replace(IReadOnlyList<(string Client, int Rate)> all)
    {
        var old = _byClient;
        if (all.Count == old.Count && all.All(one => Find(one.Client, one.Rate) is not null))
            return;
        _byClient = all.ToDictionary(
            static one => one.Client,
            one => Find(one.Client, one.Rate) ?? new(one.Client, one.Rate == 0 ? null : new RequestPacer(one.Rate, time)));

        ClientRestriction? Find(string client, int rate) =>
            old.TryGetValue(client, out var found) && (found.Pacer?.PerSecond ?? 0) == rate ? found : null;
    }

    /// <summary>Returns the strictest restriction of a client's logins and address. The superuser has none.</summary>
    public ClientRestriction? Find(Identity[] identities, EndPoint? remote = null)
    {
        var all = _byClient;
        if (remote is IInProcessEndPoint { IgnoresRestrictedAddress: true })
            identities = Array.FindAll(identities, static identity => identity.Scheme != AuthenticationScheme.Ip);
        return all.Count == 0 || AccessRules.IsSuperuser(identities)
            ? null
            : identities.Select(identity => all.GetValueOrDefault(Principal.NameOf(identity))).OfType<ClientRestriction>()
                .MinBy(static restriction => restriction.Pacer?.PerSecond ?? 0);
    }

    /// <summary>Keeps a session from being attached on this silo, which would extend it. Its login is known only
    /// afterwards.</summary>
    public void Block(long sessionId, ClientRestriction block, TimeSpan duration) =>
        _blockedSessions.Add(sessionId, block.Client, duration);

    public bool IsBlocked(long sessionId) =>
        _blockedSessions.Find(sessionId) is { } client && _byClient.GetValueOrDefault(client) is { Pacer: null };
}
