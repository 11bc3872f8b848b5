using System.Text.RegularExpressions;

namespace Coordination.Deployment.Tests.Packages;

/// <summary>samples/OrleansCluster, built from the packages by the commands of its page, outside the checkout.</summary>
[Trait("Length", "release")]
[Trait("Part", "packages")]
[Collection(PackagesCollection.Name)]
public sealed class OrleansClusterTests(PackedLibraries packages, ITestOutputHelper output)
{
    internal const string Page = "docs/develop/embedding.md";

    private const int Faults = 3;

    // SIGWINCH blocks all threads of the pool, and those that it adds, for longer than a session timeout. SIGHUP cannot do that:
    // under nohup, a process inherits that it is ignored, and .NET then installs no handler.
    private const string Hooks =
        """
        using System.Runtime.InteropServices;

        static class Hooks
        {
            static PosixSignalRegistration? s_starvation;

            [System.Runtime.CompilerServices.ModuleInitializer]
            internal static void Install()
            {
                Console.WriteLine($"server GC: {System.Runtime.GCSettings.IsServerGC}");
                s_starvation = PosixSignalRegistration.Create(PosixSignal.SIGWINCH, signal =>
                {
                    signal.Cancel = true;
                    long end = Environment.TickCount64 + 11_000;
                    for (int i = 0; i < 500; i++)
                        ThreadPool.QueueUserWorkItem(_ => Thread.Sleep((int)Math.Max(0, end - Environment.TickCount64)));
                    ThreadPool.QueueUserWorkItem(
                        _ => Console.WriteLine($"starvation over: {Environment.TickCount64 >= end - 100}"));
                });
            }
        }
        """;

    private static int[] All => SampleCluster.All;

    [Fact]
    public async Task Kills_and_pauses_lose_no_state_reminder_or_tick()
    {
        int seed = int.TryParse(Environment.GetEnvironmentVariable("COORDINATION_TEST_SEED"), out int given)
            ? given : Random.Shared.Next();
        output.WriteLine($"COORDINATION_TEST_SEED={seed}");
        var random = new Random(seed);
        await using var cluster = await BuildAsync(hasServerGC: false);
        foreach (int copy in All[..2])
        {
            cluster.Start(copy);
            await cluster.UntilAsync(() => Task.FromResult(cluster[copy].Output.Contains("waiting for the ensemble")), "wait");
        }
        cluster.Start(2);
        await cluster.VerifyProgressAsync(All);

        for (int fault = 0; fault < Faults; fault++)
        {
            int copy = random.Next(3);
            // The first two are a kill and a pause that last until the others have taken over. Later ones are short.
            bool isKill = fault < 2 ? fault == 0 : random.Next(2) == 0;
            await Task.Delay(random.Next(2000));
            output.WriteLine($"{DateTime.UtcNow:T} {(isKill ? "kill" : "pause")} of copy {copy + 1}");
            if (isKill)
                await cluster.KillAsync(copy);
            else
                cluster.Send(copy, UnixSignal.Stop);
            await (fault < 2 ? cluster.VerifyProgressAsync([.. All.Except([copy])]) : Task.Delay(random.Next(3000)));
            if (isKill)
                cluster.Start(copy);
            else
                cluster.Send(copy, UnixSignal.Continue);
            await cluster.VerifyProgressAsync(All);
        }

        output.WriteLine($"{DateTime.UtcNow:T} kill of all");
        await cluster.KillAsync(All);
        cluster.Start(All);
        await cluster.VerifyProgressAsync(All);
        cluster.VerifyReports();
    }

    [Fact]
    public async Task Starvation_restarts_and_a_full_stop_lose_nothing_with_server_GC()
    {
        await using var cluster = await BuildAsync(hasServerGC: true);
        cluster.Start(All);
        await cluster.VerifyProgressAsync(All);

        foreach (int copy in All)
        {
            output.WriteLine($"{DateTime.UtcNow:T} restart of copy {copy + 1}");
            await cluster.StopAsync(copy);
            cluster.Start(copy);
            await cluster.UntilAsync(() => Task.FromResult(cluster[copy].Output.Contains("Application started")), "start");
        }
        await cluster.VerifyProgressAsync(All);

        output.WriteLine($"{DateTime.UtcNow:T} stop of all");
        await cluster.StopAsync(All);
        output.WriteLine($"{DateTime.UtcNow:T} start of all");
        cluster.Start(All);
        await cluster.VerifyProgressAsync(All);

        // A majority, so that the servers' connections starve, too.
        output.WriteLine($"{DateTime.UtcNow:T} starvation");
        foreach (int copy in All[..2])
            cluster[copy].Send(UnixSignal.WindowChange);
        await Wait.UntilAsync(
            () => Task.FromResult(All[..2].All(copy => cluster[copy].Output.Contains("starvation over: True"))),
            () => $"no end of the starvation:\n{string.Join("\n---\n", All.Select(copy => cluster[copy].Output))}");
        await cluster.VerifyProgressAsync(All);
        cluster.VerifyReports();
    }

    private async Task<SampleCluster> BuildAsync(bool hasServerGC)
    {
        var code = await DocumentationPage.ReadCodeAsync(Page);
        string[] commands = [.. code["sh"]];
        string folder = Path.Combine(packages.Machine.Folder, "with-cluster"), project = Path.Combine(folder, "OrleansCluster");
        if (!Directory.Exists(Path.Combine(project, "bin")))
        {
            Directory.CreateDirectory(folder);
            string settings = (await DocumentationPage.ReadCodeAsync("docs/start/install.md"))["xml"].Single();
            await File.WriteAllTextAsync(Path.Combine(folder, "nuget.config"), packages.ToActualFolder(settings));
            // One restore is enough, and the latest versions are not the subject.
            string create = Regex.Replace(
                commands[0], @"^dotnet (?:new .*|add package (\S+))$",
                static line => $"{line} --no-restore"
                    + (line.Groups[1].Success ? $" --version {ReadmeProgram.VersionOf(line.Groups[1].Value)}" : ""),
                RegexOptions.Multiline);
            await packages.Machine.RunWithNewPackagesAsync(folder, create);
            await File.WriteAllTextAsync(Path.Combine(project, "Program.cs"), code["csharp"].Single());
            await File.WriteAllTextAsync(Path.Combine(project, "appsettings.json"), code["json"].Last());
            await File.WriteAllTextAsync(Path.Combine(project, "Hooks.cs"), Hooks);
            await packages.Machine.RunWithNewPackagesAsync(project, commands[1]);
        }
        return new SampleCluster(project, commands[2], hasServerGC);
    }
}

public sealed class OrleansClusterPageTests
{
    [Fact]
    public async Task Page_has_the_whole_sample_of_at_most_150_lines()
    {
        var code = await DocumentationPage.ReadCodeAsync(OrleansClusterTests.Page);
        var files = Directory.GetFiles(Path.Combine(RepositoryRoot.Path, "samples", "OrleansCluster"))
            .ToDictionary(static file => Path.GetFileName(file), File.ReadAllText);
        Assert.Equal(files["Program.cs"], code["csharp"].Single());
        Assert.Equal(files["appsettings.json"], code["json"].Last());
        Assert.InRange(files.Values.Sum(static text => text.Count('\n')), 1, 150);
    }
}
