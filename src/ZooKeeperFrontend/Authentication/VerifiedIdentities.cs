using Coordination.Protocol;

namespace Coordination.ZooKeeperFrontend.Authentication;

/// <summary>The identities of a user whom the console has verified: a feature of its connections within the process.</summary>
internal sealed record VerifiedIdentities(Identity[] Identities);
