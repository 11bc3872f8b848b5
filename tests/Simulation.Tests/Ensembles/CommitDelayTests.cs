using System.Net;
using System.Net.Sockets;
using Coordination.Consensus;
using Coordination.Consensus.Messages;
using Coordination.Ensemble.Messages;
using Coordination.Ensemble.Rows;
using Coordination.Ensemble.Transport;
using Coordination.Ensemble.Turns;

namespace Coordination.Simulation.Tests.Ensembles;

/// <summary>When the leader sends a message that has only its commit position.</summary>
public sealed class CommitDelayTests
{
    private static readonly Header _header = new(new MemberId(1, 11), new MemberId(2, 22), 1);
    private static readonly AppendRequest _notice = new(_header, default, [], Commit: 1);
    private static readonly AppendRequest _row = _notice with { Entries = [RowEntry.BeginEpoch(default, 1, DateTimeOffset.UnixEpoch)] };

    private readonly ManualTimeProvider _time = new();

    [Theory]
    [InlineData(20, 1, true)]
    [InlineData(3, 1, false)]
    [InlineData(20, 3, false)]
    public void Notice_waits_only_after_many_close_rows(int rows, int milliseconds, bool waits) =>
        Assert.Equal(waits, AfterRows(rows, milliseconds).CanWait(_notice));

    [Fact]
    public void Member_that_appends_is_notified_at_once()
    {
        Message[] requests =
            [new TurnRequest(_header, 1), new ProposalRequest(_header, default, _row.Entries[0]), new ForwardRequest(_header, [])];
        foreach (var request in requests)
        {
            var delay = AfterRows(20, 1);
            delay.Received(request);
            Assert.False(delay.CanWait(_notice));
        }
    }

    [Fact]
    public async Task Waiting_notice_is_sent_with_the_next_message_or_after_the_delay()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        using var member = new TcpClient();
        await member.ConnectAsync((IPEndPoint)listener.LocalEndpoint);
        using var leader = await listener.AcceptTcpClientAsync();
        leader.NoDelay = true;
        using var received = new FrameStream(member.GetStream());
        var connection = new PeerConnection(new(leader.GetStream()), _header.From, _header.To, new CommitDelay(_time), _time);
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(60));
        for (int row = 0; row < 20; row++)
        {
            Send(_row);
            Assert.Single((await ReceiveAsync()).Entries);
        }

        Send(_notice);
        Assert.Equal(0, member.Available);
        Send(_row);
        Assert.Empty((await ReceiveAsync()).Entries);
        Assert.Single((await ReceiveAsync()).Entries);

        Send(_notice);
        Assert.Equal(0, member.Available);
        _time.Advance(CommitDelay.Max);
        Assert.Empty((await ReceiveAsync()).Entries);

        void Send(Message message)
        {
            connection.Enqueue(message);
            connection.Flush();
        }

        async Task<AppendRequest> ReceiveAsync() => (AppendRequest)MessageCodec.Read(
            (await received.ReadAsync(FrameStream.MaxLength, timeout.Token)).Span, _header.From, _header.To);
    }

    private CommitDelay AfterRows(int rows, int milliseconds)
    {
        var delay = new CommitDelay(_time);
        for (int row = 0; row < rows; row++)
        {
            _time.Advance(TimeSpan.FromMilliseconds(milliseconds));
            Assert.False(delay.CanWait(_row));
        }
        return delay;
    }
}
