using System.Reflection;
using Aspire.Hosting.ApplicationModel;

namespace Aspire.Hosting;

/// <summary>Adds silos of Coordination to an application. Variables such as <c>COORDINATION_TICK_TIME</c> set options.</summary>
public static class CoordinationBuilderExtensions
{
    private const string ClientEndpoint = "client";
    private const string HttpEndpoint = "http";

    private static readonly string s_version = typeof(CoordinationResource).Assembly
        .GetCustomAttribute<AssemblyInformationalVersionAttribute>()!.InformationalVersion.Split('+')[0];

    /// <summary>Adds a silo that runs as a process, with its data in <c>.coordination/NAME</c> below the AppHost.</summary>
    /// <param name="builder">The application.</param>
    /// <param name="name">The name of the resource and of its connection string.</param>
    /// <param name="port">The port for ZooKeeper clients; null for a free one.</param>
    /// <param name="executable">The program <c>coordination</c>; null to run the package Coordination.Tool of this version, from
    /// the NuGet sources of the AppHost.</param>
    public static IResourceBuilder<CoordinationResource> AddCoordination(
        this IDistributedApplicationBuilder builder, [ResourceName] string name, int? port = null, string? executable = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentException.ThrowIfNullOrEmpty(name);
        string[] arguments = executable is null ? ["tool", "exec", $"Coordination.Tool@{s_version}", "--yes", "--"] : [];
        return builder.AddResource(new CoordinationResource(name, executable ?? "dotnet", builder.AppHostDirectory))
            .WithArgs([.. arguments, "serve"])
            .WithEnvironment("COORDINATION_DATA_DIR", Path.Combine(builder.AppHostDirectory, ".coordination", name))
            // The application's own Orleans silos may want the default port.
            .WithEnvironment("COORDINATION_GATEWAY_PORT", "0")
            .WithPorts(port, clientPort: null, httpPort: null);
    }

    /// <summary>Adds a silo that runs in a container, with its data in a volume.</summary>
    /// <param name="builder">The application.</param>
    /// <param name="name">The name of the resource and of its connection string.</param>
    /// <param name="port">The port for ZooKeeper clients on the host; null for a free one.</param>
    /// <remarks>The image is <c>coordination</c> with the version of this package as its tag. <c>WithImageRegistry</c> and
    /// <c>WithImage</c> change it.</remarks>
    public static IResourceBuilder<CoordinationContainerResource> AddCoordinationContainer(
        this IDistributedApplicationBuilder builder, [ResourceName] string name, int? port = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentException.ThrowIfNullOrEmpty(name);
        var silo = builder.AddResource(new CoordinationContainerResource(name))
            .WithImage("coordination", s_version)
            .WithEnvironment("COORDINATION_HTTP_ADDRESS", "0.0.0.0")
            .WithPorts(port, clientPort: 2181, httpPort: 8080);
        // In a deployment, others could reach the console. It stays off until its operator has configured logins.
        if (builder.ExecutionContext.IsRunMode)
            silo.WithEnvironment("COORDINATION_CONSOLE", "true").WithEnvironment("COORDINATION_CONSOLE_ANONYMOUS_READ", "true");
        return silo.WithVolume(VolumeNameGenerator.Generate(silo, "data"), "/data");
    }

    internal static ReferenceExpression ConnectionStringOf(IResourceWithEndpoints silo) =>
        ReferenceExpression.Create($"{new EndpointReference(silo, ClientEndpoint).Property(EndpointProperty.HostAndPort)}");

    private static IResourceBuilder<T> WithPorts<T>(this IResourceBuilder<T> silo, int? port, int? clientPort, int? httpPort)
        where T : IResourceWithEndpoints, IResourceWithEnvironment => silo
        .WithEndpoint(port: port, targetPort: clientPort, scheme: "tcp", name: ClientEndpoint, env: "COORDINATION_CLIENT_PORT")
        .WithHttpEndpoint(targetPort: httpPort, name: HttpEndpoint, env: "COORDINATION_HTTP_PORT")
        .WithUrlForEndpoint(HttpEndpoint, static url => url.DisplayText = "Console")
        .WithHttpHealthCheck("/healthz/ready", endpointName: HttpEndpoint);
}
