using Coordination.Engine.Requests;
using Coordination.Engine.Security;
using Coordination.Protocol;

namespace Coordination.Engine.Validation;

/// <summary>The ephemeral znode of an application with an embedded server that is stopping. Other embedded servers wait for it, so
/// no other client may create one.</summary>
/// <remarks>The proof is the loopback address, because that is all that distinguishes such a client in a request that a
/// silo of 0.8.0 forwards. The frontend removes that address from the request of a client that connects through a
/// socket.</remarks>
internal static class StoppingMarker
{
    private static readonly Identity s_proof = new(AuthenticationScheme.Ip, "127.0.0.1");

    private static ReadOnlySpan<byte> Prefix => "/zookeeper/stopping-"u8;

    public static bool IsCreatedBy(WriteOperation operation) => operation switch
    {
        // A claim gets its name from an element of any queue.
        CreateOperation { Flags: CreateOperation.ClaimMode } claim => claim.Path.AsSpan().SequenceEqual("/zookeeper"u8),
        CreateOperation create => create.Path.AsSpan().StartsWith(Prefix),
        MultiOperation multi => Array.Exists(multi.Operations, IsCreatedBy),
        _ => false,
    };

    public static bool HasProof(Caller caller) => caller.Identities.Contains(s_proof);

    public static Caller WithoutProof(Caller caller) =>
        caller with { Identities = [.. caller.Identities.Where(static identity => identity != s_proof)] };
}
