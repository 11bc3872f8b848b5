using Coordination.Client;
using Coordination.Client.Recipes;
using Orleans;

namespace Coordination.Cluster.OrleansClient;

/// <summary>A session of the .NET client, whose connections are grains. It holds a lock.</summary>
internal sealed class ClientWriterSession(CoordinationClient client, ClientSession session, LockHandle held) : IWriterSession
{
    public long Id => session.Id;

    internal static async Task<IWriterSession> OpenAsync(IClusterClient grains, TimeSpan timeout, string lockPath)
    {
        var options = new CoordinationClientOptions { ConnectionString = "/", SessionTimeout = timeout }.UseOrleans(grains);
        var client = await CoordinationClient.ConnectAsync(options);
        var session = await client.ConnectedAsync();
        return new ClientWriterSession(client, session, await new DistributedLock(client, lockPath).AcquireAsync());
    }

    // The client repeats what the end of a connection leaves unanswered.
    public async Task<bool> TryCreateAsync(string path, bool isEphemeral)
    {
        try
        {
            await client.CreateAsync(path, "", isEphemeral ? CreateOptions.Ephemeral : null);
            return true;
        }
        catch (ConnectionLossException e)
        {
            Console.Error.WriteLine($"{e.GetType().Name}: {e.Message}");
            return false;
        }
    }

    public async Task<long?> FindOwnerAsync(string path) => (await client.ExistsAsync(path))?.EphemeralOwner;

    public Task<bool> KeepAliveAsync() =>
        Task.FromResult(ReferenceEquals(client.Session, session) && !held.LostToken.IsCancellationRequested);

    public ValueTask DisposeAsync() => client.DisposeAsync();
}
