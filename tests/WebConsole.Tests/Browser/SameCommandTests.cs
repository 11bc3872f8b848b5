using Coordination.Client.Hosting;
using Coordination.Client.Recipes;

namespace Coordination.WebConsole.Tests.Browser;

/// <summary>Each search and each command for jobs and dead letters runs through both the tool and the console.</summary>
[Collection(SharedServers.Name)]
[Trait("Length", "long")]
public sealed class SameCommandTests(SharedServers servers)
{
    public static TheoryData<Interface> Both => SameCopyTests.Both;

    [Theory]
    [MemberData(nameof(Both))]
    public async Task Search_finds_a_value_on_any_level(Interface kind)
    {
        var console = await servers.GetAsync();
        string root = await console.CreateRootAsync();
        await console.Client.CreateAsync($"{root}/app", "host=db1");
        await console.Client.CreateAsync($"{root}/app/deep", "port=1\nhost=DB.7");
        await console.Client.CreateAsync($"{root}/secret", "db.7", ConsoleUnderTest.OnlyFor(ConsoleUnderTest.DigestOf("second")));
        await using var user = await Operator.OpenAsync(servers, console, kind);

        string found = (await user.SearchAsync(root, "db.")).Text;

        Assert.Contains("app/deep", found);
        Assert.Contains("host=DB.7", found);
        Assert.DoesNotMatch("port=1|db1|db.7", found);
        (await user.SearchAsync($"{root}/app", "deep")).Expect(false);
    }

    [Theory]
    [MemberData(nameof(Both))]
    public async Task Commands_read_the_schedule_of_cron_jobs(Interface kind)
    {
        var console = await servers.GetAsync();
        string root = await console.CreateRootAsync();
        var daily = CronSchedule.Parse("0 3 * * *");
        var tick = new DateTimeOffset(DateTime.UtcNow.Date.AddDays(-5).AddHours(3));
        using var stop = new CancellationTokenSource();
        (string Name, string[] DependsOn)[] chain = [("a", []), ("b", ["a"]), ("c", ["b"])];
        var running = Task.WhenAll(chain.Select(job =>
            new DistributedJob(console.Client, $"{root}/{job.Name}", daily, new() { DependsOn = job.DependsOn })
                .RunAsync(static (_, _) => Task.CompletedTask, stop.Token)));
        foreach (var (name, _) in chain)
        {
            await Wait.UntilAsync(async () => await console.Client.ExistsAsync($"{root}/{name}") is { DataLength: > 0 });
            var job = new DistributedJobController(console.Client, $"{root}/{name}");
            await job.FillAsync(tick, tick);
            await Wait.UntilAsync(async () => (await job.GetResultsAsync()).Count > 0);
        }
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => running);
        await using var user = await Operator.OpenAsync(servers, console, kind);

        (await user.MarkAsync($"{root}/a", tick.AddDays(2), tick.AddDays(2).AddHours(1))).Expect(true, "marked");
        (await user.RerunWithDependentsAsync($"{root}/a", tick)).Expect(true, "requested");

        Assert.Single((await new DistributedJobController(console.Client, $"{root}/c").GetStatusAsync()).Requested);
        await console.Client.DeleteRecursiveAsync(root);
    }

    [Theory]
    [MemberData(nameof(Both))]
    public async Task Large_fill_shows_its_count(Interface kind)
    {
        var console = await servers.GetAsync();
        string job = $"{await console.CreateRootAsync()}/frequent";
        await new DistributedJob(console.Client, job, JobSchedule.Every(TimeSpan.FromSeconds(5)))
            .RunTickAsync(DateTimeOffset.UtcNow, static (_, _) => Task.CompletedTask);
        await using var user = await Operator.OpenAsync(servers, console, kind);

        Assert.Matches("at least 100,?000 ticks", (await user.FillAsync(job, "2025-01-01")).Expect(true, "requested").Text);

        Assert.Single((await new DistributedJobController(console.Client, job).GetStatusAsync()).Requested);
        await console.Client.DeleteRecursiveAsync(job);
    }

    [Theory]
    [MemberData(nameof(Both))]
    public async Task Putting_back_a_deleted_dead_letter_fails(Interface kind)
    {
        var console = await servers.GetAsync();
        string root = await console.CreateRootAsync(), path = $"{root}/queue";
        var queue = new DistributedQueue(console.Client, path, $"{root}/claims", new() { MaxAttempts = 1 });
        var letters = new DeadLetters(console.Client, path);
        await using var user = await Operator.OpenAsync(servers, console, kind);
        await queue.PutAsync(default);

        (await user.PutBackAsync(path, await BuryAsync())).Expect(true);
        string name = await BuryAsync();
        (await user.PutBackAsync(path, name, () => letters.DeleteAllAsync())).Expect(false, $"has no dead letter '{name}'");
        (await user.PutBackAsync($"{root}/typo", name)).Expect(false, "does not exist");

        if (kind == Interface.Console)
            await console.Server.ExpectOutputAsync($"operation=putBack\tznode={letters.Path}/{name}\tresult=failure");

        async Task<string> BuryAsync()
        {
            await (await queue.TakeAsync()).FailAsync("down");
            return (await letters.ReadAsync().SingleAsync()).Name;
        }
    }
}
