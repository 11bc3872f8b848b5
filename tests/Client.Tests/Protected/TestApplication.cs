using System.Net;
using Coordination.Client.Tests.Networks;
using Coordination.Grains;
using Coordination.Protocol;
using Microsoft.Extensions.Hosting;
using Orleans;

namespace Coordination.Client.Tests.Protected;

/// <summary>One of two runs of a test, which use the same names.</summary>
/// <param name="prefix">The beginning of each path that the test asks for.</param>
/// <param name="access">How its clients reach <see cref="ServerKind.Silo"/>; null for TCP, without a root and a login.</param>
internal sealed class TestApplication(string prefix, ProtectedAccess? access)
{
    private int _paths;

    internal static AsyncLocal<TestApplication?> Current { get; } = new();

    internal ProtectedAccess? Access => access;

    internal string NewPath() => $"{prefix}{Interlocked.Increment(ref _paths):x4}";
}

/// <summary>Connects through an Orleans client, below a root, with a login and a default ACL.</summary>
internal sealed class ProtectedAccess(IPEndPoint gateway, IGrainFactory grains)
{
    internal static Identity Owner { get; } = new("auth", "");

    internal static Credential Login { get; } = Credential.Digest("billing", "secret");

    internal string Root { get; } = $"/applications/{Guid.NewGuid():n}";

    internal CoordinationClientOptions Connect(CoordinationClientOptions options, string below = "") =>
        LogIn(options).UseOrleans(grains) with { ConnectionString = Root + below };

    internal TestNetwork Network(IPEndPoint server) =>
        new GrainNetwork(server, id => grains.GetGrain<IConnectionGrain>(id)) { Configure = options => Connect(options) };

    internal void AddClient(IHostApplicationBuilder builder) => builder.AddCoordinationOrleansClient($"{gateway}{Root}", LogIn);

    private static CoordinationClientOptions LogIn(CoordinationClientOptions options) =>
        options with { Credentials = [Login], DefaultAcl = [new(Permissions.All, Owner)] };
}
