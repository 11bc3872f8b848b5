// Starts everything that has a hook, so that each checks itself. The arguments are a database and three free ports.
using System.Net;
using Coordination.Client;
using Coordination.Embedded;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

await UseServerAsync("DataDir=data");
await UseServerAsync($"Database={args[0]}", "SiloAddress=127.0.0.1", $"SiloPort={args[2]}");
using var local = await StartAsync(
    [], static builder => builder.Services.AddLocalOrleans(static options => options.ReminderDatabasePath = "reminders.db"));
await local.StopAsync();

async Task UseServerAsync(params string[] options)
{
    using var server = await StartAsync([$"GatewayPort={args[1]}", .. options], builder =>
    {
        builder.AddCoordinationServer();
        builder.UseOrleans(silo => silo.ConfigureEndpoints(IPAddress.Loopback, int.Parse(args[3]), 0).UseCoordinationClustering());
    });
    using var client = await StartAsync([], builder => builder.AddCoordinationOrleansClient($"127.0.0.1:{args[1]}"));
    await client.Services.GetRequiredService<OrleansSession>().Client.CreateAsync("/mode", options[0].Split('=')[0]);
    var written = await server.Services.GetRequiredService<ICoordinationClient>().GetDataAsync("/mode");
    Console.WriteLine($"served with {written.Text}");
    await client.StopAsync();
    await server.StopAsync();
}

static async Task<IHost> StartAsync(string[] options, Action<HostApplicationBuilder> configure)
{
    var builder = Host.CreateEmptyApplicationBuilder(new() { Args = [.. options.Select(static one => $"--Coordination:{one}")] });
    configure(builder);
    var host = builder.Build();
    await host.StartAsync();
    return host;
}
