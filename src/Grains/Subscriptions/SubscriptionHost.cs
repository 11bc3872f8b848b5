using Coordination.Grains.Sessions;
using Coordination.Grains.Setup;
using Coordination.Grains.Znodes;
using Coordination.Server;
using Coordination.Server.Memory;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans;
using Orleans.Configuration;

namespace Coordination.Grains.Subscriptions;

/// <summary>What the subscriptions of all grains use of their silo.</summary>
/// <remarks>A standalone silo has no records and no index: its subscriptions end with it.</remarks>
internal sealed record SubscriptionHost(
    Replica Replica, ReplicaReader Reader, TicketVerifier Verifier, MemoryBudget Memory, GrainOptions Options, TimeProvider Time,
    IGrainFactory Grains, IOptions<SiloMessagingOptions> Messaging, SiloChanges Changes, ILogger<SubscriptionHost> Logger,
    SubscriberShares Shares, AbandonedRecords Abandoned, SealedRecords? Records = null, SubscribedPaths? Index = null)
{
    public TimeSpan ResponseTimeout => Messaging.Value.ResponseTimeout;
}
