using Orleans;
using Orleans.Runtime;

namespace Coordination.Grains.GatewayPort;

/// <summary>Rejects calls that Orleans would let clients make to silos, to other grains and to each other.</summary>
/// <remarks>Orleans' management grain, for example, lists the keys of connections, which are all that protects them.</remarks>
internal sealed class ClientCallFilter : IIncomingGrainCallFilter
{
    private static readonly HashSet<Type> _grains =
    [
        typeof(IZnodeGrain), typeof(ISessionGrain), typeof(ISequencerGrain), typeof(ILogGrain), typeof(IConnectionGrain),
        typeof(IMultiGrain), typeof(ISessionRouteGrain), typeof(IGatewayListGrain),
    ];

    // Called by the client library itself, to find grains and to cancel calls. These types are internal.
    private static readonly HashSet<string> _clientInterfaces =
        ["Orleans.Runtime.IClusterManifestSystemTarget", "Orleans.Runtime.IGrainCallCancellationExtension"];

    // These reveal only the addresses of silos and grains, which clients get from the list of gateways as well.
    private static readonly HashSet<string> _managementMethods =
        [nameof(IManagementGrain.GetHosts), nameof(IManagementGrain.GetActivationAddress)];

    public static IEnumerable<string> InternalInterfaces => _clientInterfaces;

    public Task Invoke(IIncomingGrainCallContext context)
    {
        var type = context.InterfaceMethod.DeclaringType!;
        bool isClient = IsClient(context.SourceId);
        CallingClient.Enter(isClient ? context.SourceId : null);
        return _grains.Contains(type) || !isClient || IsAllowed(type, context.MethodName)
            ? context.Invoke()
            : throw new UnauthorizedAccessException($"Clients may not call {type.Name}.{context.MethodName}");
    }

    private static bool IsAllowed(Type type, string method) =>
        type == typeof(IManagementGrain) ? _managementMethods.Contains(method) : _clientInterfaces.Contains(type.FullName!);

    // Code in a silo but outside of grains also calls as a client. HeaderRewriter rejects other clients with its name.
    public static bool IsClient(GrainId? source) =>
        source is { } id && id.IsClient() && !id.Key.AsSpan().StartsWith(ClientNameCheck.SiloPrefix);
}
