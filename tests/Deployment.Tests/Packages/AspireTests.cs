using System.Text.Json.Nodes;

namespace Coordination.Deployment.Tests.Packages;

/// <summary>The AppHost and the application in the readme of Coordination.Aspire.Hosting.</summary>
[Trait("Length", "release")]
[Trait("Part", "packages")]
[Collection(PackagesCollection.Name)]
public sealed class AspireTests(PackedLibraries packages)
{
    private const string RunUntilShopEnds = """
        if (builder.ExecutionContext.IsPublishMode)
        {
            var container = builder.AddCoordinationContainer("container");
            container.AddGateway("gateway");
            builder.AddContainer("other", "other").WithReference(builder.AddOrleans("others").WithClustering(container));
            builder.AddCoordinationContainer("registry").WithImageRegistry("registry.example.org");
            builder.AddCoordinationContainer("image").WithImage("shop/coordination");
            builder.AddCoordinationContainer("policy").WithImagePullPolicy(ImagePullPolicy.Always);
            builder.Build().Run();
            var policies = builder.Resources.OfType<CoordinationContainerResource>().Select(each =>
                $"{each.Name}={each.Annotations.OfType<ContainerImagePullPolicyAnnotation>().SingleOrDefault()?.ImagePullPolicy}");
            Console.WriteLine(string.Join(' ', policies));
            return;
        }
        coordination.WithEnvironment("COORDINATION_SASL_USERS_FILE", "users").WithArgs("--backup-dir", "backups");
        await using var app = builder.Build();
        await app.StartAsync();
        await app.ResourceNotifications.WaitForResourceAsync("shop", KnownResourceStates.TerminalStates);
        await app.ResourceNotifications.WaitForResourceAsync("scheduler", KnownResourceStates.TerminalStates);
        var silo = await app.ResourceNotifications.WaitForResourceHealthyAsync("coordination");
        string console = silo.Snapshot.Urls.Single(url => url.DisplayProperties.DisplayName == "Console").Url;
        using var browser = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        var children = new Uri(new Uri(console), "/api/v1/children/");
        Console.WriteLine($"before the link: {(await browser.GetAsync(children)).StatusCode}");
        await browser.GetStringAsync(console);
        Console.WriteLine(await browser.GetStringAsync(children));
        await app.StopAsync();
        """;

    private const string Scheduler = """
        using Coordination.Client;
        using Microsoft.Extensions.DependencyInjection;
        using Microsoft.Extensions.Hosting;

        var builder = Host.CreateApplicationBuilder(args);
        builder.AddCoordinationOrleansClient("silos");
        using var host = builder.Build();
        await host.StartAsync();
        await host.Services.GetRequiredService<ICoordinationClient>().EnsurePathAsync("/scheduled");
        await host.StopAsync();
        """;

    private const string Shop = """
        using Coordination.Client;
        using Coordination.Client.Hosting;
        using Microsoft.Extensions.DependencyInjection;
        using Microsoft.Extensions.Hosting;

        var builder = Host.CreateApplicationBuilder(args);
        README
        using var host = builder.Build();
        await host.StartAsync();
        string runs = await host.Services.GetRequiredService<IGrainFactory>().GetGrain<IRunsGrain>("shop").CountAsync();
        await host.Services.GetRequiredService<ICoordinationClient>().CreateAsync($"/{runs}");
        await host.StopAsync();

        public interface IRunsGrain : IGrainWithStringKey
        {
            Task<string> CountAsync();
        }

        public sealed class RunsGrain([PersistentState("runs")] IPersistentState<int> runs) : Grain, IRunsGrain, IRemindable
        {
            public async Task<string> CountAsync()
            {
                await this.RegisterOrUpdateReminder($"{++runs.State}", TimeSpan.FromHours(1), TimeSpan.FromHours(1));
                await runs.WriteStateAsync();
                return $"runs-{runs.State}-reminders-{(await this.GetReminders()).Count}";
            }

            public Task ReceiveReminder(string name, TickStatus status) => Task.CompletedTask;
        }
        """;

    [Fact]
    public async Task AppHost_starts_a_silo_that_keeps_the_data_of_an_Orleans_application()
    {
        string folder = await packages.CreateFolderAsync("aspire");
        await UserMachine.RunAsync(RepositoryRoot.Path, $"""
            dotnet pack src/Aspire.Hosting -c Release -o '{folder}/feed'
            cp '{packages.Folder}'/* '{folder}/feed'
            dotnet nuget update source coordination --source '{folder}/feed' --configfile '{folder}/nuget.config'
            """);
        string[] code = [.. (await DocumentationPage.ReadCodeAsync("src/Aspire.Hosting/README.md"))["csharp"]];
        await new ReadmeProgram("Shop", ["Coordination.Orleans", "Microsoft.Orleans.Server"], Shop.Replace("README", code[1]), "")
            .WriteAsync(folder, isClone: false, "2181", "30000");
        await new ReadmeProgram("Scheduler", ["Coordination.Client.Orleans"], Scheduler, "")
            .WriteAsync(folder, isClone: false, "2181", "30000");
        string appHost = Directory.CreateDirectory(Path.Combine(folder, "AppHost")).FullName;
        await File.WriteAllTextAsync(Path.Combine(appHost, "appsettings.json"), """{"UseRedis": true, "Database": "shop"}""");
        await File.WriteAllTextAsync(Path.Combine(appHost, "users"), "anna:secret");
        string program = PackedLibraries.Replace(code[0], "builder.Build().Run();", $"{code[2]}\n{RunUntilShopEnds}");
        await File.WriteAllTextAsync(Path.Combine(appHost, "Program.cs"), PackedLibraries.Replace(
            program, "(args)", "(new DistributedApplicationOptions { Args = args, DisableDashboard = true })"));
        string aspire = ReadmeProgram.VersionOf("Aspire.Hosting"), own = ReadmeProgram.VersionOf("Coordination.Aspire.Hosting");
        await File.WriteAllTextAsync(Path.Combine(appHost, "AppHost.csproj"), $"""
            <Project Sdk="Aspire.AppHost.Sdk/{aspire}">
              <PropertyGroup>
                <OutputType>Exe</OutputType>
                <TargetFramework>net11.0</TargetFramework>
                <ImplicitUsings>enable</ImplicitUsings>
              </PropertyGroup>
              <ItemGroup>
                <PackageReference Include="Aspire.Hosting.Orleans" Version="{aspire}" />
                <PackageReference Include="Coordination.Aspire.Hosting" Version="{own}" />
                <ProjectReference Include="../Scheduler/Scheduler.csproj" />
                <ProjectReference Include="../Shop/Shop.csproj" />
              </ItemGroup>
            </Project>
            """);
        // An AppHost takes the program that starts its resources from Aspire's CLI.
        await packages.Machine.RunWithNewPackagesAsync(folder, $"""
            dotnet tool install Aspire.Cli --version {aspire} --tool-path cli
            export PATH="$PWD/cli:$PATH" ASPIRE_HOME="$PWD/home" ASPIRE_CLI_TELEMETRY_OPTOUT=1
            dotnet build Shop
            dotnet build Scheduler
            dotnet build AppHost
            """);

        const string Run = "dotnet bin/Debug/net11.0/AppHost.dll";
        string first = await packages.Machine.RunWithNewPackagesAsync(appHost, Run);
        Assert.Contains("before the link: Unauthorized", first);
        Assert.Matches("runs-1-reminders-1.*scheduled", first);
        Assert.Contains("runs-2-reminders-2", await packages.Machine.RunWithNewPackagesAsync(appHost, Run));
        Assert.True(Directory.Exists(Path.Combine(appHost, "backups")));
        string sources = await UserMachine.RunAsync(appHost, "cd .coordination/*.run; dotnet nuget list source --format short");
        Assert.DoesNotMatch(@"(?m)^E.*\.nuget\.org/", sources);

        Assert.Contains(
            "container=Never registry= image= policy=Always",
            await packages.Machine.RunWithNewPackagesAsync(appHost, $"{Run} --publisher manifest --output-path manifest.json"));
        var resources = JsonNode.Parse(await File.ReadAllTextAsync(Path.Combine(appHost, "manifest.json")))!["resources"]!;
        var container = resources["container"]!;
        Assert.Equal($"coordination:{own} /data", $"{container["image"]} {container["volumes"]![0]!["target"]}");
        Assert.Equal("30000", $"{container["bindings"]!["gateway"]!["targetPort"]}");
        Assert.Null(container["env"]!["COORDINATION_CONSOLE"]);
        Assert.DoesNotContain("password", resources.ToJsonString(), StringComparison.OrdinalIgnoreCase);
        Assert.Equal("CoordinationContainer", $"{resources["other"]!["env"]!["Orleans__Clustering__ProviderType"]}");
    }
}
