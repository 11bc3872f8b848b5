using System.Text;
using Coordination.Client.Recipes;

namespace Coordination.WebConsole.Tests.Browser;

/// <summary>The content of a server in use.</summary>
internal static class SampleData
{
    public const string Database =
        """{"host":"db2.example.org","port":5432,"pool":{"min":4,"max":64},"readReplicas":["db3","db4"]}""";

    public static async Task SetQuotaAsync(CoordinationClient client, string path, string limits)
    {
        await client.EnsurePathAsync($"/zookeeper/quota{path}");
        await client.CreateAsync($"/zookeeper/quota{path}/zookeeper_limits", limits);
        await client.CreateAsync($"/zookeeper/quota{path}/zookeeper_stats", "count=0,bytes=0");
    }

    /// <summary>Fills the server, and returns the session of a lock's holder, whose connection the proxy has cut.</summary>
    public static async Task<string> CreateAsync(ConsoleUnderTest console, TcpProxy proxy)
    {
        var deploy = await console.ConnectAsync("deploy", name: "Deploy@ci-7:5120");
        await deploy.CreateAsync("/conf", Database.Replace("db2", "db1").Replace("64", "32"));
        await SetQuotaAsync(console.Client, "/conf", "count=20,bytes=-1=;byteHardLimit=4000");
        await deploy.CreateAsync("/conf/cache", "size=512m\nttl=300\n");
        await deploy.CreateAsync("/conf/logging", "<log level=\"info\"><file>app.log</file></log>");
        await deploy.CreateAsync("/conf/features", "checkout=on\nsearch=off\n");
        await deploy.CreateAsync("/conf/x", "endpoint=payments.example.org");
        await deploy.CreateAsync("/conf/secrets", "", ConsoleUnderTest.OnlyFor(ConsoleUnderTest.DigestOf("editor")));
        await deploy.CreateAsync("/conf/ترجمة", "مرحبا بالعالم");
        await deploy.EnsurePathAsync("/conf/regions");
        await deploy.CreateAsync("/conf/regions/eu-west", "zones: [a, b, c]\nweight: 70\n");
        await deploy.CreateAsync("/conf/regions/us-east", "zones: [a, b]\nweight: 30\n");
        await deploy.EnsurePathAsync("/services/api");
        await deploy.EnsurePathAsync("/reports");
        for (int i = 0; i < 6; i++)
            await deploy.CreateAsync($"/reports/2026-0{i + 1}", new byte[20_000 + 9000 * i]);

        var scheduler = await console.ConnectAsync("scheduler", $"{proxy.EndPoint}", "Scheduler@batch-1:2291");
        await new DistributedLock(scheduler, "/locks/daily-job", "scheduler-1").AcquireAsync();
        var mailer = await console.ConnectAsync("mailer", name: "Mailer@mail-1:812");
        var queue = new DistributedQueue(mailer, "/mail/queue", "/mail/claims");
        foreach (string mail in (string[])["invoice 1041", "invoice 1042", "reminder 977"])
            await queue.PutAsync(Encoding.UTF8.GetBytes(mail));
        await queue.TakeAsync();
        for (int i = 2; i <= 3; i++)
        {
            var other = await console.ConnectAsync("scheduler", name: $"Scheduler@batch-{i}:{2290 + i}");
            await other.CreateAsync(
                $"/locks/daily-job/_c_{Guid.NewGuid()}-lock-", $"scheduler-{i}", CreateOptions.EphemeralSequential);
        }
        await deploy.EnsurePathAsync("/leader");
        for (int i = 1; i <= 4; i++)
        {
            var api = await console.ConnectAsync("api", name: $"Shop.Api@web-{i}:{4710 + i}");
            await api.CreateAsync($"/services/api/api-{i}", new byte[3000], CreateOptions.Ephemeral);
            await api.GetDataAsync("/conf/cache", static _ => { });
            if (i <= 2)
                await api.CreateAsync($"/leader/_c_{Guid.NewGuid()}-latch-", $"api-{i}", CreateOptions.EphemeralSequential);
        }
        await deploy.SetDataAsync("/conf", Database);
        await deploy.SetDataAsync("/conf/features", "checkout=on\nsearch=on\n");
        await (await console.ConnectAsync("cleanup", name: "coordination@ops-1:30412")).DeleteAsync("/conf/x");
        proxy.Refuse();
        return $"{scheduler.Session}";
    }
}
