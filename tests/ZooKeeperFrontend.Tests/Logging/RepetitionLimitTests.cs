using System.Globalization;
using System.Net.Sockets;
using System.Text.RegularExpressions;
using Coordination.Logging;
using Microsoft.Extensions.Logging;

namespace Coordination.ZooKeeperFrontend.Tests.Logging;

public sealed class RepetitionLimitTests : IDisposable
{
    private readonly ManualTimeProvider _time = new();
    private readonly RecordedLog _log = new();
    private readonly RepetitionLimit _limit;

    public RepetitionLimitTests() => _limit = new RepetitionLimit(_log, _time);

    public void Dispose()
    {
        _limit.Dispose();
        _log.Dispose();
    }

    [Fact]
    public void Flood_is_counted_and_hides_no_other_event()
    {
        Write(1000);
        Write(1, id: 8);
        Write(1, category: "other");
        Assert.Equal(RepetitionLimit.Burst + 2, _log.Lines.Count);

        _time.Advance(RepetitionLimit.SummaryDelay);

        Assert.Equal((LogLevel.Warning, "Omitted 900 repetitions of the event 7, such as: message 100"), _log.Lines[^1]);
        _log.Clear();
        Write(1000);
        _limit.Dispose();
        Assert.Equal(6, _log.Lines.Count);
        Assert.StartsWith("Omitted 995 ", _log.Lines[^1].Text);
    }

    [Fact]
    public void Event_at_the_allowed_rate_is_never_omitted()
    {
        for (int i = 0; i < 1000; i++)
        {
            Write(1);
            _time.Advance(RepetitionLimit.Spacing);
        }
        Assert.Equal(Enumerable.Repeat("message 0", 1000), _log.Lines.Select(static line => line.Text));
    }

    [Fact]
    public void Debug_messages_are_never_omitted()
    {
        Write(1000, level: LogLevel.Debug);
        Assert.Equal(1000, _log.Lines.Count);
    }

    [SiloFact]
    public async Task Silo_summarizes_rejected_connections_but_not_audit_lines()
    {
        const int count = 3 * RepetitionLimit.Burst;
        await using var silo = await SiloProcess.StartAsync(
            new SiloOptions { NeedsNewProcess = true, Arguments = ["--audit-enable", "true"] });
        await using var client = await RawZooKeeperClient.ConnectAsync(silo.ClientEndPoint);
        for (int i = 0; i < count; i++)
        {
            Assert.True((await client.CreateAsync($"/audited-{i}", null)).IsOk);
            using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
            await socket.ConnectAsync(silo.ClientEndPoint);
            // A frame of 2 GB.
            await socket.SendAsync(new byte[] { 0x7f, 0xff, 0xff, 0xff });
            await Record.ExceptionAsync(() => socket.ReceiveAsync(new byte[1]));
        }

        Assert.Equal(0, await silo.TerminateAsync(Wait.Timeout));

        Assert.Equal(count, Regex.Count(silo.Output, "znode=/audited-"));
        int logged = Regex.Count(silo.Output, @"\] Closing connection");
        int omitted = Regex.Matches(silo.Output, @"Omitted (\d+) repetitions .* Closing connection")
            .Sum(static summary => int.Parse(summary.Groups[1].Value, CultureInfo.InvariantCulture));
        Assert.Equal(count, logged + omitted);
        Assert.InRange(logged, RepetitionLimit.Burst, 2 * RepetitionLimit.Burst);
    }

    private void Write(int count, int id = 7, string category = "category", LogLevel level = LogLevel.Warning)
    {
        var logger = _limit.CreateLogger(category);
        for (int i = 0; i < count; i++)
            logger.Log(level, id, i, null, static (number, _) => $"message {number}");
    }
}
