using System.Text.RegularExpressions;

namespace Coordination.ZooKeeperFrontend.Tests.FourLetterWords;

/// <summary>Listings of thousands of sessions and connections, and of a hundred thousand ephemerals.</summary>
public sealed class ManySessionsTests(ManySessionsSilo silo) : IClassFixture<ManySessionsSilo>
{
    // The connection of the listing itself, and those that were just closed.
    private const int MaxOtherItems = 10;

    private const int Ephemerals = ManySessionsSilo.Owners + ManySessionsSilo.OwnedByOne;

    [Trait("Length", "long")]
    [SiloTheory(Timeout = 180_000)]
    [InlineData("dump", "\t/", Ephemerals)]
    [InlineData("dump", "\t0x", ManySessionsSilo.Owners + 2)]
    [InlineData("dump", "\tip: /", ManySessionsSilo.Connected + 2)]
    [InlineData("cons", ",sid=0x", ManySessionsSilo.Connected + 2)]
    [InlineData("stat", "(queued=", ManySessionsSilo.Connected + 2)]
    public Task Word_lists_everything_during_writes(string word, string item, int items) =>
        WriteBesideAsync(() => FourLetterWord.AskAsync(silo.EndPoint, word, RunningSilo.Soon), item, items);

    [Trait("Length", "long")]
    [SiloTheory(Timeout = 180_000)]
    [InlineData("dump", "\"/", Ephemerals)]
    [InlineData("connections", "\"session_id\"", ManySessionsSilo.Connected + 2)]
    [InlineData("stats", "\"interest_ops\"", ManySessionsSilo.Connected + 2)]
    public Task Admin_command_lists_everything_during_writes(string command, string item, int items) =>
        WriteBesideAsync(() => silo.Http.GetStringAsync($"/commands/{command}"), item, items);

    private async Task WriteBesideAsync(Func<Task<string>> ask, string item, int items)
    {
        await using var writer = await silo.ConnectAsync();
        var listing = ask();
        do
            Assert.True((await writer.SetDataAsync("/", [])).IsOk);
        while (!listing.IsCompleted);
        Assert.InRange(Regex.Count(await listing, Regex.Escape(item)), items, items + MaxOtherItems);
        await writer.CloseSessionAsync();
    }
}
