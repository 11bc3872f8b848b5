using System.Text;

namespace Coordination.ZooKeeperFrontend.Tests.FourLetterWords;

/// <summary>The whitelist of four-letter words, and how words are received.</summary>
public sealed class WhitelistTests(DefaultWordsSilo silo) : IClassFixture<DefaultWordsSilo>
{
    [SiloTheory(Timeout = 120_000)]
    [InlineData("ruok")]
    [InlineData("srvr")]
    [InlineData("mntr")]
    [InlineData("isro")]
    [InlineData("cons")]
    public async Task Words_of_the_default_whitelist_are_answered(string word) =>
        Assert.DoesNotContain("whitelist", await AskAsync(word));

    [SiloTheory(Timeout = 120_000)]
    [InlineData("stat")]
    [InlineData("conf")]
    [InlineData("envi")]
    [InlineData("dump")]
    [InlineData("wchp")]
    [InlineData("wchc")]
    [InlineData("crst")]
    [InlineData("gtmk")]
    [InlineData("hash")]
    public async Task Other_words_are_rejected_like_in_ZooKeeper(string word) =>
        Assert.Equal($"{word} is not executed because it is not in the whitelist.\n", await AskAsync(word));

    [Fact(Timeout = 120_000)]
    public async Task Ruok_is_answered_with_any_line_ending()
    {
        // telnet sends a line ending; nc ends sending at once.
        foreach (string text in (string[])["ruok", "ruok\n", "ruok\r\n"])
        {
            for (int attempt = 0; attempt < 20; attempt++)
                Assert.Equal("imok", await SendAsync(text, endsSending: attempt % 2 == 0));
        }

        using var slow = await silo.OpenWireAsync();
        foreach (byte letter in "ruok"u8.ToArray())
        {
            await slow.SendAsync([letter]);
            await Task.Delay(20);
        }

        Assert.Equal("imok", Encoding.ASCII.GetString(await slow.ReadToEndAsync()));
    }

    [Fact(Timeout = 120_000)]
    public async Task Word_is_answered_after_the_client_ends_sending()
    {
        for (int attempt = 0; attempt < 20; attempt++)
            Assert.Contains("zk_znode_count", await SendAsync("mntr", endsSending: true));
    }

    [Theory(Timeout = 120_000)]
    [InlineData("RUOK")]
    [InlineData("abcd")]
    [InlineData("ruoj\n")]
    [InlineData("GET / HTTP/1.1\r\n\r\n")]
    [InlineData("\u0016\u0003\u0001\u0002\0")]
    public async Task Unknown_first_bytes_close_the_connection(string text)
    {
        using var wire = await silo.OpenWireAsync();
        await wire.SendAsync(Encoding.Latin1.GetBytes(text));
        await wire.ExpectCloseAsync();
    }

    [Trait("Length", "long")]
    [Fact(Timeout = 120_000)]
    public async Task Words_do_not_affect_sessions()
    {
        await using var client = await silo.ConnectAsync();
        for (int i = 0; i < 50; i++)
        {
            var asked = AskAsync(i % 2 == 0 ? "srvr" : "mntr");
            Assert.True((await client.ExistsAsync("/")).IsOk);
            Assert.NotEmpty(await asked);
        }

        await client.CloseSessionAsync();
    }

    [Trait("Length", "long")]
    [SiloFact(Timeout = 120_000)]
    public async Task Whitelist_is_configurable()
    {
        await using var own = await SiloProcess.StartAsync(
            new SiloOptions { Arguments = ["--four-letter-words", "stat, isro"] });
        Assert.StartsWith("Zookeeper version: ", await FourLetterWord.AskAsync(own.ClientEndPoint, "stat", RunningSilo.Soon));
        Assert.Equal("rw", await FourLetterWord.AskAsync(own.ClientEndPoint, "isro", RunningSilo.Soon));
        Assert.Equal(
            "ruok is not executed because it is not in the whitelist.\n",
            await FourLetterWord.AskAsync(own.ClientEndPoint, "ruok", RunningSilo.Soon));
    }

    private Task<string> AskAsync(string word) => FourLetterWord.AskAsync(silo.EndPoint, word, RunningSilo.Soon);

    private async Task<string> SendAsync(string text, bool endsSending)
    {
        using var wire = await silo.OpenWireAsync();
        await wire.SendAsync(Encoding.ASCII.GetBytes(text));
        if (endsSending)
            wire.EndSending();
        return Encoding.UTF8.GetString(await wire.ReadToEndAsync());
    }
}
