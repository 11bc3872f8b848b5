using Coordination.Client;
using Coordination.Client.Hosting;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Hosting;

namespace Coordination.Scheduler.Coordinating;

/// <summary>How the scheduler reaches the service: the section <c>Coordination</c>, whose <c>Transport</c> is the one line
/// that chooses between ZooKeeper's protocol and Orleans.</summary>
internal static class CoordinationConnection
{
    private const string Name = "Coordination";

    /// <summary>Registers the client. Both transports give the same services.</summary>
    public static void AddConnection(this IHostApplicationBuilder builder, IConfiguration configuration)
    {
        var section = configuration.GetRequiredSection(Name);
        var timeout = TimeSpan.FromSeconds(section.GetValue("SessionTimeoutSeconds", 10.0));
        switch (section["Transport"])
        {
            case "zookeeper":
                builder.Configuration[$"ConnectionStrings:{Name}"] = ConnectionString(configuration);
                builder.AddCoordinationClient(Name, options => options with { SessionTimeout = timeout });
                break;
            case "orleans":
                string cluster = section["Cluster"] is { } name ? $";Cluster={name}" : "";
                builder.Configuration[$"ConnectionStrings:{Name}"] = (section["Gateways"] ?? "127.0.0.1:30000") + cluster;
                builder.AddCoordinationOrleansClient(Name, options => options with { SessionTimeout = timeout });
                break;
            case var other:
                throw new InvalidOperationException($"Coordination:Transport is '{other}', and can be zookeeper or orleans");
        }
    }

    /// <summary>Where the service is.</summary>
    public static string ConnectionString(IConfiguration configuration) =>
        configuration["Coordination:ConnectionString"]
        ?? throw new InvalidOperationException("Coordination:ConnectionString is missing");
}
