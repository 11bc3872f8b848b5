using Coordination.Client.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Coordination.Client.Tests.Documentation.Examples;

/// <summary>The examples of docs/develop/client.md.</summary>
internal static class ClientExamples
{
    public static async Task ConnectAsync(string servers)
    {
        // example: connect
        var builder = Host.CreateApplicationBuilder();
        builder.Configuration["ConnectionStrings:Coordination"] = servers; // "zoo1:2181,zoo2:2181,zoo3:2181/taier"
        builder.AddCoordinationClient("Coordination", options => options with
        {
            SessionTimeout = TimeSpan.FromSeconds(15),
            Credentials = [Credential.Digest("scheduler", "a secret")],
        });
        using var host = builder.Build();
        var client = host.Services.GetRequiredService<ICoordinationClient>();

        await client.EnsurePathAsync("/quota/daily-clean");
        var read = await client.GetDataAsync("/quota/daily-clean");
        try
        {
            await client.SetDataAsync("/quota/daily-clean", """{ "cpu": 2 }""", read.Version);
        }
        catch (BadVersionException)
        {
            // Another client has changed the data since the read.
        }

        // A transaction applies all of its operations or none.
        var results = await client.BeginTransaction()
            .Check("/quota/daily-clean", read.Version + 1)
            .Create("/quota/runs-", options: CreateOptions.PersistentSequential)
            .CommitAsync();
        string created = ((CreateResult)results[1]).Path;
        // end
        Assert.StartsWith("/quota/runs-", created);
    }

    public static async Task StatesAsync(ICoordinationClient client)
    {
        // example: states
        var session = await client.ConnectedAsync();
        client.StateChanged += change => Console.WriteLine(change.State switch
        {
            SessionState.Connected => $"connected, session 0x{change.SessionId:x}",
            SessionState.Disconnected => "connection lost, the session continues",
            SessionState.Expired => $"session ended: {change.End}",
            _ => $"{change.State}",
        });
        using var work = CancellationTokenSource.CreateLinkedTokenSource(session.Ended);
        // end
        Assert.False(work.IsCancellationRequested);
    }

    public static async Task ReadOnlyAsync(string servers)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Configuration["ConnectionStrings:Coordination"] = servers;
        // example: readonly
        builder.AddCoordinationClient("Coordination", options => options with { AllowReadOnly = true });
        using var host = builder.Build();
        var client = host.Services.GetRequiredService<ICoordinationClient>();
        var quota = await client.GetDataAsync("/quota/daily-clean");
        bool mayBeOld = client.State == SessionState.ConnectedReadOnly;
        Console.WriteLine($"{quota.Text}{(mayBeOld ? " (may be outdated)" : "")}");
        try
        {
            await client.SetDataAsync("/quota/daily-clean", """{ "cpu": 4 }""", quota.Version);
        }
        catch (ReadOnlyServerException)
        {
            await client.ConnectedAsync(); // Waits for a server that accepts writes.
        }
        // end
    }
}
