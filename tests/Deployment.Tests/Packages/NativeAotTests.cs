namespace Coordination.Deployment.Tests.Packages;

/// <summary>The client in a program that is compiled to native code.</summary>
[Trait("Length", "release")]
[Trait("Part", "packages")]
[Collection(PackagesCollection.Name)]
public sealed class NativeAotTests(PackedLibraries packages)
{
    private const string Program = """
        using System.Text.Json.Serialization;
        using Coordination.Client;
        using Coordination.Client.Hosting;
        using Coordination.Client.Recipes;
        using Microsoft.Extensions.DependencyInjection;
        using Microsoft.Extensions.Hosting;

        var builder = Host.CreateApplicationBuilder(args);
        builder.AddCoordinationClient("Coordination");
        builder.Services.AddRecurringJob<Producer>("producer", "CRON_TZ=Europe/Berlin * * * * * *");
        builder.Services.AddQueueWorker<Consumer, Work>("work", WorkJson.Default.Work);
        await builder.Build().RunAsync();

        sealed record Work(DateTimeOffset Tick);

        [JsonSerializable(typeof(Work))]
        sealed partial class WorkJson : JsonSerializerContext;

        sealed class Producer([FromKeyedServices("work")] DistributedQueue<Work> queue) : IRecurringJob
        {
            public async Task RunAsync(JobTick tick, CancellationToken token) => await queue.PutAsync(new(tick.Time), token);
        }

        sealed class Consumer(ICoordinationClient client, IHostApplicationLifetime lifetime) : IQueueWorker<Work>
        {
            public async Task ProcessAsync(Work work, QueueItem item, CancellationToken token)
            {
                await using var held = await new DistributedLock(client, "/lock").AcquireAsync(token);
                var session = await client.ConnectedAsync(token);
                bool isNative = !System.Runtime.CompilerServices.RuntimeFeature.IsDynamicCodeSupported;
                Console.WriteLine($"native {isNative}, held {held.IsHeld}, timeout {session.Timeout.TotalSeconds}");
                lifetime.StopApplication();
            }
        }
        """;

    [Fact]
    public async Task Program_with_a_lock_a_queue_and_a_job_runs()
    {
        string folder = await packages.CreateFolderAsync("native");
        var program = new ReadmeProgram("Native", ["Coordination.Client.Hosting", "Microsoft.Extensions.Hosting"], Program, "");
        await program.WriteAsync(folder, isClone: false, "2181", "30000");
        // With these roots, the compiler also warns about the code that this program does not use.
        await File.WriteAllTextAsync(Path.Combine(folder, "Directory.Build.props"), """
            <Project>
              <PropertyGroup>
                <PublishAot>true</PublishAot>
                <InvariantGlobalization>true</InvariantGlobalization>
                <TrimmerSingleWarn>false</TrimmerSingleWarn>
              </PropertyGroup>
              <ItemGroup>
                <TrimmerRootAssembly Include="Coordination.Protocol;Coordination.Client;Coordination.Client.Hosting" />
              </ItemGroup>
            </Project>
            """);
        string output = await packages.Machine.RunWithNewPackagesAsync(
            folder, "dotnet publish Native -o out", TimeSpan.FromMinutes(10));
        Assert.False(output.Contains("warning IL"), output);
        await using var silo = await TestSilo.StartAsync();
        string settings = $"--ConnectionStrings:Coordination={silo.ConnectionString} --Coordination:Client:SessionTimeout=0:0:17";
        Assert.Contains("native True, held True, timeout 17", await UserMachine.RunAsync(folder, $"out/Native {settings}"));
    }
}
