namespace Aspire.Hosting.ApplicationModel;

// Aspire derives the ProviderType of Orleans from the names of these classes, and Coordination.Orleans registers both.

/// <summary>A standalone silo that runs as a process.</summary>
public sealed class CoordinationResource : ExecutableResource, IResourceWithConnectionString
{
    internal CoordinationResource(string name, string command, string workingDirectory)
        : base(name, command, workingDirectory)
    {
    }

    /// <summary>The host and the port for ZooKeeper clients.</summary>
    public ReferenceExpression ConnectionStringExpression => CoordinationBuilderExtensions.ConnectionStringOf(this);
}

/// <summary>A standalone silo that runs in a container.</summary>
public sealed class CoordinationContainerResource : ContainerResource, IResourceWithConnectionString
{
    internal CoordinationContainerResource(string name)
        : base(name)
    {
    }

    /// <summary>The host and the port for ZooKeeper clients.</summary>
    public ReferenceExpression ConnectionStringExpression => CoordinationBuilderExtensions.ConnectionStringOf(this);
}
