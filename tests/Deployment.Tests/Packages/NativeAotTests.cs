using System.Reflection.Metadata;
using System.Reflection.PortableExecutable;

namespace Coordination.Deployment.Tests.Packages;

/// <summary>The client in a program that is trimmed, or compiled to native code.</summary>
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

    // With these roots, the compiler also warns about the code that the program does not use.
    private const string Native = """
        <PropertyGroup><PublishAot>true</PublishAot></PropertyGroup>
        <ItemGroup>
          <TrimmerRootAssembly Include="Coordination.Protocol;Coordination.Client;Coordination.Client.Hosting" />
        </ItemGroup>
        """;

    // This mode trims only the assemblies that are marked for it.
    private const string Trimmed = """
        <PropertyGroup><PublishTrimmed>true</PublishTrimmed><TrimMode>partial</TrimMode></PropertyGroup>
        """;

    [Fact]
    public Task Program_with_a_lock_a_queue_and_a_job_runs() => PublishAndRunAsync("native", Native, isNative: true);

    [Fact]
    public async Task Trimmed_program_runs_without_the_unused_code_of_the_client()
    {
        string published = await PublishAndRunAsync("trimmed", Trimmed, isNative: false);

        Assert.False(HasType("Coordination.Client", "DoubleBarrier"));
        Assert.False(HasType("Coordination.Client.Hosting", "PartitionedService"));
        Assert.True(HasType("Coordination.Client", "DistributedLock"));

        bool HasType(string assembly, string type)
        {
            using var image = new PEReader(File.OpenRead(Path.Combine(published, $"{assembly}.dll")));
            var metadata = image.GetMetadataReader();
            return metadata.TypeDefinitions.Any(one => metadata.GetString(metadata.GetTypeDefinition(one).Name) == type);
        }
    }

    /// <returns>The folder of the published program.</returns>
    private async Task<string> PublishAndRunAsync(string name, string mode, bool isNative)
    {
        string folder = await packages.CreateFolderAsync(name);
        var program = new ReadmeProgram("Native", ["Coordination.Client.Hosting", "Microsoft.Extensions.Hosting"], Program, "");
        await program.WriteAsync(folder, isClone: false, "2181", "30000");
        await File.WriteAllTextAsync(Path.Combine(folder, "Directory.Build.props"), $"""
            <Project>
              <PropertyGroup>
                <InvariantGlobalization>true</InvariantGlobalization>
                <TrimmerSingleWarn>false</TrimmerSingleWarn>
              </PropertyGroup>
              {mode}
            </Project>
            """);
        string output = await packages.Machine.RunWithNewPackagesAsync(
            folder, "dotnet publish Native -o out", TimeSpan.FromMinutes(10));
        Assert.False(output.Contains("warning IL"), output);
        await using var silo = await TestSilo.StartAsync();
        string settings = $"--ConnectionStrings:Coordination={silo.ConnectionString} --Coordination:Client:SessionTimeout=0:0:17";
        Assert.Contains($"native {isNative}, held True, timeout 17", await UserMachine.RunAsync(folder, $"out/Native {settings}"));
        return Path.Combine(folder, "out");
    }
}
