using Coordination.Client;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Runtime;

namespace Coordination.Providers;

internal static class RegisteredClient
{
    /// <param name="services">The application's services.</param>
    /// <param name="key">The key of the client; null for the one without a key.</param>
    /// <param name="subject">What needs the client, for the error message.</param>
    public static ICoordinationClient Get(IServiceProvider services, object? key, string subject) => key is null
        ? services.GetService<ICoordinationClient>() ?? throw new OrleansConfigurationException(
            $"{subject}: the application has no ICoordinationClient. Set ConnectionStrings:Coordination to host:2181, and call "
            + "builder.AddCoordinationClient(\"Coordination\")")
        : services.GetKeyedService<ICoordinationClient>(key) ?? throw new OrleansConfigurationException(
            $"{subject}: no ICoordinationClient has the ServiceKey '{key}'. Add one with services.AddKeyedCoordination");

    /// <summary>Describes the connection of a client, for the message of a timeout.</summary>
    public static string DescribeState(ICoordinationClient client) =>
        client is CoordinationClient { ConnectFailure: { } failure }
            ? $"the client is {client.State} ({failure})"
            : $"the client is {client.State}";
}
