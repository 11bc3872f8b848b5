using System.Reflection;
using Aspire.Hosting.ApplicationModel;

namespace Aspire.Hosting;

/// <summary>Adds silos of Coordination to an application. Variables such as <c>COORDINATION_TICK_TIME</c> set options.</summary>
public static class CoordinationBuilderExtensions
{
    private const string ClientEndpoint = "client";
    private const string GatewayEndpoint = "gateway";
    private const string HttpEndpoint = "http";
    private const string Image = "coordination";

    private static readonly string s_version = typeof(CoordinationResource).Assembly
        .GetCustomAttribute<AssemblyInformationalVersionAttribute>()!.InformationalVersion.Split('+')[0];

    /// <summary>Adds a silo that runs as a process, with its data in <c>.coordination/NAME</c> below the AppHost.</summary>
    /// <param name="builder">The application.</param>
    /// <param name="name">The name of the resource and of its connection string.</param>
    /// <param name="port">The port for ZooKeeper clients; null for a free one.</param>
    /// <param name="executable">The program <c>coordination</c>; null to run the package Coordination.Tool of this version, from
    /// the NuGet sources of the AppHost, except nuget.org.</param>
    /// <remarks>The silo runs in <c>.coordination/NAME.run</c>, so it does not read the AppHost's settings.</remarks>
    public static IResourceBuilder<CoordinationResource> AddCoordination(
        this IDistributedApplicationBuilder builder, [ResourceName] string name, int? port = null, string? executable = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentException.ThrowIfNullOrEmpty(name);
        string appHost = builder.AppHostDirectory;
        string data = Path.Combine(appHost, ".coordination", name);
        // Below the AppHost, so that its nuget.config and global.json apply. No resource has a dot in its name.
        string? folder = builder.ExecutionContext.IsRunMode ? Directory.CreateDirectory($"{data}.run").FullName : null;
        string command = executable ?? "dotnet";
        if (Path.GetFileName(command) != command)
            command = Path.GetFullPath(command, appHost);
        var silo = builder.AddResource(new CoordinationResource(name, command, folder ?? appHost));
        builder.BeforeStart(() =>
        {
            if (silo.Resource.WorkingDirectory != folder)
                return;
            silo.WithEnvironment(context => PathOptions.Resolve(context.EnvironmentVariables, appHost));
            silo.WithArgs(context => PathOptions.Resolve(context.Args, appHost));
        });
        if (executable is null)
            silo.WithArgs(context => AddToolArguments(context, silo.Resource, folder));
        return silo.WithArgs("serve")
            .WithEnvironment("COORDINATION_DATA_DIR", data)
            // The application's own Orleans silos may want the default port.
            .WithEnvironment("COORDINATION_GATEWAY_PORT", "0")
            .WithPorts(port, clientPort: null, httpPort: null);
    }

    /// <summary>Adds a silo that runs in a container, with its data in a volume.</summary>
    /// <param name="builder">The application.</param>
    /// <param name="name">The name of the resource and of its connection string.</param>
    /// <param name="port">The port for ZooKeeper clients on the host; null for a free one.</param>
    /// <remarks>The image is <c>coordination</c> with the version of this package as its tag. It is never pulled, unless
    /// <c>WithImageRegistry</c>, <c>WithImage</c> or <c>WithImagePullPolicy</c> changes that.</remarks>
    public static IResourceBuilder<CoordinationContainerResource> AddCoordinationContainer(
        this IDistributedApplicationBuilder builder, [ResourceName] string name, int? port = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentException.ThrowIfNullOrEmpty(name);
        var silo = builder.AddResource(new CoordinationContainerResource(name))
            .WithImage(Image, s_version)
            .WithEnvironment("COORDINATION_HTTP_ADDRESS", "0.0.0.0")
            .WithPorts(port, clientPort: 2181, httpPort: 8080);
        // The image is not published, so one at Docker Hub would be a stranger's.
        var never = new ContainerImagePullPolicyAnnotation { ImagePullPolicy = ImagePullPolicy.Never };
        silo.WithAnnotation(never);
        builder.BeforeStart(() =>
        {
            if (silo.Resource.Annotations.OfType<ContainerImageAnnotation>().Last() is not { Image: Image, Registry: null or "" })
                silo.Resource.Annotations.Remove(never);
        });
        // In a deployment, others could reach the console. It stays off until its operator has configured logins.
        if (builder.ExecutionContext.IsRunMode)
            silo.WithEnvironment("COORDINATION_CONSOLE", "true");
        return silo.WithVolume(VolumeNameGenerator.Generate(silo, "data"), "/data");
    }

    /// <summary>Opens the silo's gateway, and adds its address as a connection string for <c>AddCoordinationOrleansClient</c>.
    /// </summary>
    /// <param name="silo">The silo.</param>
    /// <param name="name">The name of the connection string.</param>
    public static IResourceBuilder<IResourceWithConnectionString> AddGateway(
        this IResourceBuilder<CoordinationResource> silo, [ResourceName] string name) => silo.AddGateway(name, targetPort: null);

    /// <inheritdoc cref="AddGateway(IResourceBuilder{CoordinationResource}, string)"/>
    public static IResourceBuilder<IResourceWithConnectionString> AddGateway(
        this IResourceBuilder<CoordinationContainerResource> silo, [ResourceName] string name) =>
        silo.WithEnvironment("COORDINATION_GATEWAY_ADDRESS", "0.0.0.0").AddGateway(name, targetPort: 30_000);

    internal static ReferenceExpression ConnectionStringOf(IResourceWithEndpoints silo) =>
        ReferenceExpression.Create($"{new EndpointReference(silo, ClientEndpoint).Property(EndpointProperty.HostAndPort)}");

    private static IResourceBuilder<ConnectionStringResource> AddGateway<T>(
        this IResourceBuilder<T> silo, string name, int? targetPort)
        where T : IResourceWithEndpoints, IResourceWithEnvironment
    {
        silo.WithEndpoint(targetPort: targetPort, scheme: "tcp", name: GatewayEndpoint, env: "COORDINATION_GATEWAY_PORT");
        var address = silo.GetEndpoint(GatewayEndpoint).Property(EndpointProperty.HostAndPort);
        return silo.ApplicationBuilder.AddConnectionString(name, ReferenceExpression.Create($"{address}"));
    }

    private static void AddToolArguments(CommandLineArgsCallbackContext context, CoordinationResource silo, string? ownFolder)
    {
        if (ownFolder is not null)
            ToolSources.DisablePublic(ownFolder);
        var sources = ToolSources.OptionsIn(silo.WorkingDirectory);
        foreach (string argument in (string[])["tool", "exec", $"{ToolSources.Package}@{s_version}", .. sources, "--yes", "--"])
            context.Args.Add(argument);
    }

    // By then, the AppHost has made all its calls for the resource.
    private static void BeforeStart(this IDistributedApplicationBuilder builder, Action action) =>
        builder.Eventing.Subscribe<BeforeStartEvent>((_, _) =>
        {
            action();
            return Task.CompletedTask;
        });

    private static IResourceBuilder<T> WithPorts<T>(this IResourceBuilder<T> silo, int? port, int? clientPort, int? httpPort)
        where T : IResourceWithEndpoints, IResourceWithEnvironment => ConsoleLink.AddTo(silo, HttpEndpoint)
        .WithEndpoint(port: port, targetPort: clientPort, scheme: "tcp", name: ClientEndpoint, env: "COORDINATION_CLIENT_PORT")
        .WithHttpEndpoint(targetPort: httpPort, name: HttpEndpoint, env: "COORDINATION_HTTP_PORT")
        .WithUrlForEndpoint(HttpEndpoint, static url => url.DisplayText = ConsoleLink.DisplayText)
        .WithHttpHealthCheck("/healthz/ready", endpointName: HttpEndpoint);
}
