using System.IO.Pipelines;
using Coordination.Consensus;
using Coordination.Consensus.Messages;
using Coordination.Ensemble.Messages;
using Coordination.Ensemble.Transport;

namespace Coordination.Simulation.Tests.Ensembles;

/// <summary>Which messages a connection to another member sends, and in which order.</summary>
public sealed class PeerConnectionTests
{
    private static readonly Header _header = new(new MemberId(1, 11), new MemberId(2, 22), 1);

    // Like a socket, it takes no further write while much is unread.
    private readonly Pipe _pipe = new();

    [Fact]
    public async Task Votes_and_heartbeats_overtake_waiting_forwarded_requests()
    {
        const int Requests = 64;
        Message[] urgent = [new HeartbeatResponse(_header, 0), new VoteResponse(_header, IsPreVote: false, IsGranted: true)];
        var forwarded = Enumerable.Range(0, Requests).Select(static _ => new ForwardRequest(_header, new byte[64 << 10]));
        var received = await SendAsync(Hello.CurrentVersion, [.. forwarded, .. urgent], Requests + urgent.Length);
        // Only the first request was being written.
        Assert.Equal(urgent, received[1..3]);
    }

    [Fact]
    public async Task Member_of_the_first_version_receives_no_new_messages()
    {
        var heartbeat = new HeartbeatResponse(_header, 0);
        Assert.Equal(heartbeat, (await SendAsync(version: 1, [new ForwardRequest(_header, []), heartbeat], count: 1))[0]);
    }

    private async Task<Message[]> SendAsync(int version, Message[] messages, int count)
    {
        using var sent = new FrameStream(_pipe.Writer.AsStream());
        using var frames = new FrameStream(_pipe.Reader.AsStream());
        using var timeout = new CancellationTokenSource(Wait.Timeout);
        var connection = new PeerConnection(sent, _header.From, _header.To, new ManualTimeProvider()) { Version = version };
        foreach (var message in messages)
        {
            connection.Enqueue(message);
            connection.Flush();
        }
        var received = new Message[count];
        for (int i = 0; i < count; i++)
        {
            var frame = await frames.ReadAsync(FrameStream.MaxLength, timeout.Token);
            received[i] = MessageCodec.Read(frame.Span, _header.From, _header.To);
        }
        return received;
    }
}
