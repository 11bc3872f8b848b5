using Coordination.Client.Recipes;

namespace Coordination.Client.Tests.Documentation.Examples;

/// <summary>The examples of docs/develop/recipes.md.</summary>
internal static class ServiceExamples
{
    public static async Task GroupAsync(ICoordinationClient client, CancellationToken cancellationToken)
    {
        // example: group
        await using var member = await GroupMember.JoinAsync(
            client, "/nodes", "worker-7", "load=0.2"u8.ToArray(),
            change => Console.WriteLine($"{change.Path} {(change is { Now: null, IsUnreadable: false } ? "left" : "is a member")}"),
            cancellationToken);
        member.SetData("load=0.7"u8.ToArray());
        foreach (string id in member.Members.Keys)
            Console.WriteLine(id);
        // end
        Assert.Contains("worker-7", member.Members.Keys);
    }

    public static async Task RegistryAsync(ICoordinationClient client, CancellationToken cancellationToken)
    {
        // example: registry
        var registry = new ServiceRegistry<Instance>(client, "/services", ExampleJson.Default.Instance);
        await using var registration = await registry.RegisterAsync(
            "worker", "worker-7", new Instance("10.0.0.7", 5000), cancellationToken);
        registration.Update(new Instance("10.0.0.7", 5001));

        await using var workers = await registry.FollowAsync(
            "worker", change => Console.WriteLine($"{change.Path} has changed"), cancellationToken);
        foreach (var (id, instance) in workers.Known)
            Console.WriteLine($"{id} is at {instance.Address}:{instance.Port}");
        // end
        Assert.Contains("worker-7", workers.Known.Keys);
    }

    public static async Task PersistentNodesAsync(ICoordinationClient client, CancellationToken cancellationToken)
    {
        // example: nodes
        await using var address = new PersistentNode(client, "/addresses/worker-7", "10.0.0.7:5000"u8.ToArray());
        await address.CreatedAsync(cancellationToken);
        address.SetData("10.0.0.7:5001"u8.ToArray());

        // Remains for one minute after its process has ended.
        await using var busy = new PersistentNode(
            client, "/busy/worker-7", "daily-clean"u8.ToArray(), CreateOptions.WithTimeToLive(TimeSpan.FromMinutes(1)));
        await busy.CreatedAsync(cancellationToken);
        // end
        Assert.NotEqual(0, (await client.GetDataAsync(address.Path, cancellationToken)).Stat.EphemeralOwner);
    }
}
