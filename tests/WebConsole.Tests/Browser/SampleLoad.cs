namespace Coordination.WebConsole.Tests.Browser;

/// <summary>The requests of several applications to a server with the <see cref="SampleData"/>.</summary>
internal static class SampleLoad
{
    public static async Task SendAsync(ConsoleUnderTest console)
    {
        var poller = await console.ConnectAsync("billing", name: "Billing.Worker@batch-7:3310");
        var reports = await console.ConnectAsync("reports", name: "Reports@bi-1:977");
        var unnamed = await console.ConnectAsync(name: "");
        var producer = await console.ConnectAsync("mailer", name: "Mailer@mail-2:815");
        await producer.EnsurePathAsync("/events");
        await Task.WhenAll(
            RepeatAsync(12_000, i => poller.GetDataAsync(i % 10 == 0 ? "/conf" : "/conf/features").AsTask()),
            RepeatAsync(900, _ => reports.GetDataAsync("/reports/2026-06").AsTask()),
            RepeatAsync(2500, i => unnamed.GetChildrenAsync("/services/api", static _ => { }).AsTask()),
            RepeatAsync(600, _ => unnamed.GetDataAsync("/conf/x").AsTask().ContinueWith(static missing => missing.Exception)),
            RepeatAsync(1500, _ => producer.CreateAsync("/events/e-", "sent", CreateOptions.PersistentSequential).AsTask()));
    }

    private static Task RepeatAsync(int count, Func<int, Task> request) =>
        Parallel.ForAsync(0, count, new ParallelOptions { MaxDegreeOfParallelism = 50 }, async (i, _) => await request(i));
}
