using System.IO.Pipelines;
using Coordination.Consensus;
using Coordination.Consensus.Messages;
using Coordination.Engine.Log;
using Coordination.Ensemble.Messages;
using Coordination.Ensemble.Rows;
using Coordination.Ensemble.Transport;
using Coordination.Storage;

namespace Coordination.Simulation.Tests.Ensembles;

/// <summary>Which messages a connection to another member sends, and in which order.</summary>
public sealed class PeerConnectionTests
{
    private static readonly Header _header = new(new MemberId(1, 11), new MemberId(2, 22), 1);

    // Like a socket, it takes no further write while much is unread.
    private readonly Pipe _pipe = new();
    private readonly ManualTimeProvider _time = new();

    [Fact]
    public async Task Votes_and_heartbeats_overtake_waiting_forwarded_requests()
    {
        const int Requests = 64;
        Message[] urgent = [new HeartbeatResponse(_header, 0), new VoteResponse(_header, IsPreVote: false, IsGranted: true)];
        var forwarded = Enumerable.Range(0, Requests).Select(static _ => new ForwardRequest(_header, new byte[64 << 10]));
        var received = await SendAsync([.. forwarded, .. urgent], Requests + urgent.Length);
        // Only the first request was being written.
        Assert.Equal(urgent, received[1..3]);
    }

    [Fact]
    public async Task Heartbeat_overtakes_the_rest_of_a_long_message()
    {
        byte[] requests = new byte[1_000_000];
        new Random(1).NextBytes(requests);
        var heartbeat = new HeartbeatResponse(_header, 0);
        var received = await SendAsync(
            [new ForwardRequest(_header, requests), new ForwardRequest(_header, [1]), heartbeat], count: 3);
        Assert.Equal(heartbeat, received[0]);
        Assert.Equal([requests, [1]], received[1..].Select(static each => ((ForwardRequest)each).Requests));
    }

    [Fact]
    public void Probe_is_not_repeated_while_its_rows_wait()
    {
        using var batch = new BatchWriter();
        batch.BeginEntry(new EntryHeader(1, 0, 0, 0));
        batch.WriteOpenSession(1, new byte[1_000_000], 1000, Guid.Empty);
        batch.EndEntry(1);
        var row = new LogRow(1, 1, 1, batch.Body.ToArray(), 0);
        var probe = new AppendRequest(_header, default, [new RowEntry(row)], 0);
        var queue = new SendQueue();
        Assert.Equal([1, 1], [CountCopies(), CountCopies()]);

        int CountCopies()
        {
            long bytes = 0;
            for (int write = 0; write < 10 || !queue.IsEmpty; write++)
            {
                if (write < 10)
                    queue.Add(probe);
                queue.Take(maxBytes: 16 << 10);
                bytes += queue.Encode().Length;
            }
            return (int)(bytes / row.Body.Length);
        }
    }

    [Fact]
    public async Task Requests_of_a_new_term_do_not_wait_for_those_of_the_last()
    {
        var old = Enumerable.Repeat(new ForwardRequest(_header, new byte[100_000]), 20);
        var received = await SendAsync([.. old, new ForwardRequest(_header with { Term = 2 }, [])], count: 2);
        Assert.Equal([1, 2], received.Select(static message => message.Term));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Only_new_bytes_of_requests_count_as_contact(bool isSplit)
    {
        var queue = new SendQueue();
        queue.Add(new ForwardRequest(_header, new byte[10_000]));
        using var frames = new FrameStream(_pipe.Reader.AsStream());
        using var reader = new MessageReader(frames, _header.From, _header.To, _time);
        queue.Take(maxBytes: isSplit ? 1000 : 100_000);
        byte[] bytes = queue.Encode().WrittenSpan.ToArray();
        Message[] notice = [new TransitNotice(_header, TransitKind.Requests)];
        Assert.Empty(await ReceiveAsync(bytes[..100]));
        Assert.Equal(notice, await ReceiveAsync(bytes[100..200]));
        Assert.Equal(notice, await ReceiveAsync(isSplit ? bytes[200..] : bytes[200..^1]));
        if (!isSplit)
            Assert.IsType<ForwardRequest>(Assert.Single(await ReceiveAsync(bytes[^1..])));
        // Keep-alives, and the start of a message without rows or requests.
        byte[][] others = [new byte[4], new byte[4], [0, 0, 0, 100, 15, .. new byte[20]], new byte[20]];
        foreach (byte[] other in others)
            Assert.Empty(await ReceiveAsync(other));

        async Task<List<Message>> ReceiveAsync(byte[] next)
        {
            _time.Advance(TimeSpan.FromMilliseconds(50));
            await _pipe.Writer.WriteAsync(next);
            await frames.FillAsync(default);
            var messages = new List<Message>();
            reader.Take(messages);
            return messages;
        }
    }

    private void Send(Message[] messages)
    {
        var connection = new PeerConnection(new(_pipe.Writer.AsStream()), _header.From, _header.To, new CommitDelay(_time), _time);
        foreach (var message in messages)
        {
            connection.Enqueue(message);
            connection.Flush();
        }
    }

    private async Task<Message[]> SendAsync(Message[] messages, int count)
    {
        using var frames = new FrameStream(_pipe.Reader.AsStream());
        using var reader = new MessageReader(frames, _header.From, _header.To, _time);
        using var timeout = new CancellationTokenSource(Wait.Timeout);
        Send(messages);
        var received = new List<Message>();
        while (received.Count < count)
        {
            await frames.FillAsync(timeout.Token);
            reader.Take(received);
        }
        return [.. received];
    }
}
