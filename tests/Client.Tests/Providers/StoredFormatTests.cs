using System.Text;
using System.Text.RegularExpressions;
using Orleans;
using Orleans.Runtime;

namespace Coordination.Client.Tests.Providers;

/// <summary>The paths and the data of the providers' znodes, which later versions must still read.</summary>
public sealed class StoredFormatTests(Servers servers) : ProviderTest(servers)
{
    private static readonly GrainId s_grain = GrainId.Create("notes", "a/é");

    [Fact]
    public async Task Znodes_have_the_documented_layout()
    {
        var client = Client(ServerKind.Silo);
        await FillAsync(Open(client));
        var lines = new List<string>();
        foreach (string path in await LeavesAsync(client, "/orleans"))
            lines.AddRange(path, Regex.Replace((await client.GetDataAsync(path)).Text, "(?<=\"write\":\")[0-9a-f]{24}", "..."));

        string documented = (await DocumentationPage.ReadCodeAsync("docs/internals/recipe-znodes.md"))["text"].Single();
        Assert.Equal(documented.Replace("\n  ", "").Replace("\n\n", "\n").TrimEnd(), string.Join('\n', lines));
    }

    [Fact]
    public async Task Later_format_is_rejected_and_unknown_members_are_ignored()
    {
        var client = Client(ServerKind.Silo);
        var application = Open(client);
        await FillAsync(application);
        await ReplaceAsync("{\"format\":1,", "{\"format\":1,\"added\":[1],");
        foreach (var read in Reads(application))
            await read();

        await ReplaceAsync("\"format\":1", "\"format\":2");
        await application.Reminders.UpsertRow(ReminderTests.Reminder(s_grain, "intact"));

        foreach (var read in Reads(application))
            Assert.Matches("^The znode /orleans/.* its format is 2", (await Assert.ThrowsAsync<OrleansException>(read)).Message);
        Assert.Equal("intact", Assert.Single((await application.Reminders.ReadRows(0, 0)).Reminders).ReminderName);
        Assert.StartsWith("Skipping the reminder /orleans/", Assert.Single(application.Log.Warnings));

        async Task ReplaceAsync(string old, string text)
        {
            foreach (string path in await LeavesAsync(client, "/orleans"))
                await client.SetDataAsync(path, (await client.GetDataAsync(path)).Text.Replace(old, text));
        }
    }

    [Trait("Length", "long")]
    [Fact]
    public async Task Damaged_znode_is_read_or_named_in_the_error()
    {
        var client = Client(ServerKind.Silo);
        var application = Open(client);
        await FillAsync(application);
        var random = new Random(32);
        string[] insertions = ["", "null", "[null]", "\"\"", "-1", "99999999999", "\"x@y\"", "{}", "\n", "\"%\""];
        int errors = 0;
        foreach (string path in await LeavesAsync(client, "/orleans"))
        {
            string original = (await client.GetDataAsync(path)).Text;
            // The serializer reports the errors of what follows the header of a state.
            var tokens = Regex.Matches(original.Split('\n')[0], "\"[^\"]*\"|\\[.*?\\]|[^\"]");
            for (int i = 0; i < 40; i++)
            {
                var token = tokens[random.Next(tokens.Count)];
                string insertion = insertions[random.Next(insertions.Length)];
                string damaged = original.Remove(token.Index, token.Length).Insert(token.Index, insertion);
                await client.SetDataAsync(path, Encoding.UTF8.GetBytes(damaged));
                var failure = await Record.ExceptionAsync(() => Task.WhenAll(Reads(application).Select(static read => read())));
                if (failure is null)
                    continue;
                Assert.True(failure is OrleansException && failure.Message.Contains(path), $"{damaged}: {failure}");
                errors++;
            }
            await client.SetDataAsync(path, original);
        }
        Assert.InRange(errors, 60, 120);
    }

    private static Func<Task>[] Reads(Application application) =>
    [
        () => application.Members.ReadAllAsync(), () => application.Reminders.ReadRow(s_grain, "daily"),
        () => application.Storage.ReadStateAsync("count", s_grain, new GrainState<int>()),
    ];

    private static async Task FillAsync(Application application)
    {
        var silo = MembershipTests.Silo(1);
        silo.AddSuspector(MembershipTests.Silo(2).SiloAddress, silo.StartTime);
        await MembershipTests.InsertAsync(application.Members, silo);
        await application.Members.UpdateIAmAliveAsync(silo);
        await application.Reminders.UpsertRow(ReminderTests.Reminder(s_grain, "daily"));
        await application.Storage.WriteStateAsync("count", s_grain, new GrainState<int>(42));
    }
}
