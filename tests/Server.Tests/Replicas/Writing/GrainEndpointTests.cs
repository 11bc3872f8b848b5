using Coordination.Server.Cluster;
using Coordination.Server.Forwarding;
using Coordination.Server.LogGrain;
using Coordination.Server.Memory;
using Coordination.Server.Tests.Logs;
using Coordination.Storage;
using Microsoft.Extensions.Logging;

namespace Coordination.Server.Tests.Replicas.Writing;

/// <summary>What callers of the log grain and of the sequencer grain can do with and without the database's secret.</summary>
public sealed class GrainEndpointTests
{
    private static readonly byte[] s_secret = [.. Enumerable.Repeat((byte)7, 32)];
    private static readonly LogRow s_row = default(LogTail).Next(1, 1, "a session's password"u8.ToArray());

    private readonly ManualTimeProvider _time = new();
    private readonly MessageSealer _host = new(s_secret, Guid.NewGuid());
    private readonly MessageSealer _silo = new(s_secret, Guid.NewGuid());
    private readonly RequestInbox _inbox = new(Guid.NewGuid(), static () => { }, maxBytes: 1 << 20);
    private readonly SequencerEndpoint _sequencer;
    private readonly LogGrainEndpoint _endpoint;

    public GrainEndpointTests()
    {
        _sequencer = new SequencerEndpoint(_host, new TermRules());
        _endpoint = new LogGrainEndpoint(_host, _sequencer, _time);
        _sequencer.OpenInbox(_inbox);
    }

    [Fact]
    public async Task Caller_without_the_secret_can_neither_forward_nor_poll()
    {
        var stranger = new MessageSealer(new byte[32], _silo.Silo);
        Assert.Null(await _endpoint.AnswerAsync(Requests(stranger, _inbox.Term, 0)));
        Assert.Null(await _endpoint.AnswerAsync(Poll(stranger, _host.Silo)));
        Assert.Null(_sequencer.Answer(Requests(stranger, _inbox.Term, 0)));
        Assert.Empty(_inbox.Take());
        Assert.False(_endpoint.Feeds.IsHeard(_silo.Silo));
    }

    [Fact]
    public async Task Changed_or_shortened_message_is_ignored()
    {
        byte[] message = Requests(_silo, _inbox.Term, 0);
        for (int bit = 0; bit < message.Length * 8; bit++)
        {
            byte[] changed = [.. message];
            changed[bit / 8] ^= (byte)(1 << (bit % 8));
            Assert.Null(await _endpoint.AnswerAsync(changed));
            Assert.Null(await _endpoint.AnswerAsync(message[..(bit / 8)]));
        }
        Assert.Null(await _endpoint.AnswerAsync(null));
        Assert.Empty(_inbox.Take());
    }

    [Fact]
    public async Task Rows_reach_a_poll_encrypted()
    {
        var polling = _endpoint.AnswerAsync(Poll(_silo, _host.Silo));
        Assert.False(polling.IsCompleted);
        _endpoint.Feeds.Publish([s_row]);
        byte[] response = (await Wait.ForAsync(polling))!;
        Assert.Equal(-1, response.AsSpan().IndexOf("password"u8));
        var row = Assert.Single(Open(response).Rows);
        Assert.Equal(s_row.AsTail(), row.AsTail());
        Assert.Equal(s_row.Body.ToArray(), row.Body.ToArray());
        // A response is no call.
        Assert.Null(await _endpoint.AnswerAsync(response));
    }

    [Theory]
    [InlineData(true, true)]
    [InlineData(false, false)]
    [InlineData(true, false)]
    public async Task Early_rows_reach_only_a_silo_whose_latest_poll_asks_for_them(bool firstAsks, bool latestAsks)
    {
        byte[] first = Poll(_silo, _host.Silo, firstAsks), latest = Poll(_silo, _host.Silo, latestAsks);
        var polling = _endpoint.AnswerAsync(latest);
        var overtaken = _endpoint.AnswerAsync(first);

        Assert.Equal(latestAsks, _endpoint.Feeds.TryPublishEarly(_silo.Silo, [s_row]));
        _endpoint.Feeds.Publish([s_row], except: latestAsks ? new HashSet<Guid> { _silo.Silo } : []);
        _time.Advance(RowFeeds.MaxWait);

        var reply = Open(await Wait.ForAsync(polling));
        Assert.Equal(latestAsks ? ReplyKind.Early : ReplyKind.Accepted, reply.Kind);
        Assert.Equal(s_row.AsTail(), Assert.Single(reply.Rows).AsTail());
        Assert.Empty(Open(await Wait.ForAsync(overtaken)).Rows);
        // No poll waits now.
        Assert.False(_endpoint.Feeds.TryPublishEarly(_silo.Silo, [s_row]));
    }

    [Fact]
    public async Task Recorded_poll_keeps_no_silo_alive()
    {
        byte[] first = Poll(_silo, _host.Silo), second = Poll(_silo, _host.Silo);
        var polls = Task.WhenAll(_endpoint.AnswerAsync([.. second]), _endpoint.AnswerAsync([.. first]));
        Assert.True(_endpoint.Feeds.IsHeard(_silo.Silo));
        _time.Advance(TimeSpan.FromSeconds(6));
        Assert.All(await Wait.ForAsync(polls), response => Assert.True(Open(response).IsAccepted));

        Assert.Null(await _endpoint.AnswerAsync(first));
        Assert.Null(await _endpoint.AnswerAsync(second));
        Assert.False(Open(await _endpoint.AnswerAsync(Poll(_silo, Guid.NewGuid()))).IsAccepted);
        Assert.False(_endpoint.Feeds.IsHeard(_silo.Silo));
    }

    [Fact]
    public async Task Full_inbox_takes_the_message_that_closes_its_gap()
    {
        var inbox = new RequestInbox(Guid.NewGuid(), static () => { }, maxBytes: 1);
        _sequencer.CloseInbox(_inbox);
        _sequencer.OpenInbox(inbox);

        foreach (int number in new[] { 1, 2, 0 })
            await _endpoint.AnswerAsync(Requests(_silo, inbox.Term, number));

        Assert.Equal([0, 1], inbox.Take().Select(static message => ForwardMessage.Decode(message).FirstNumber));
    }

    [Fact]
    public async Task Caller_reports_why_it_cannot_reach_the_grain()
    {
        var log = new RecordingLogger<GrainCaller>();
        SiloRecord[] silos = [CreateSilo(1), CreateSilo(2)];
        var cluster = new ClusterView(silos[0].Identity, SiloRole.Participant, silos);
        var caller = new GrainCaller(static _ => throw new InvalidOperationException("no route"), _silo, _time);
        var poller = new RowPoller(
            caller, new NoCommitWait(), cluster, MemoryLimits.Default, _time, new Logger<RowPoller>(log.AsFactory()));
        using var stopping = new CancellationTokenSource();

        var polling = poller.RunAsync(stopping.Token);
        await Wait.UntilAsync(() =>
        {
            _time.Advance(TimeSpan.FromSeconds(10));
            return log.Lines.Length > 0;
        });

        Assert.Equal("InvalidOperationException: no route", caller.LastFailure);
        Assert.EndsWith(caller.LastFailure, Assert.Single(log.Lines));
        await stopping.CancelAsync();
        await polling;

        static SiloRecord CreateSilo(int id) => new(new SiloEntry(Guid.NewGuid(), $"{id}", SiloRole.Participant, 6), id, id, 0);
    }

    [Fact]
    public async Task Requests_are_taken_in_order_and_only_in_their_term()
    {
        Assert.False(Open(await _endpoint.AnswerAsync(Requests(_silo, Guid.NewGuid(), 0))).IsAccepted);
        foreach (int number in new[] { 2, 0, 0, 4, 1 })
            Assert.True(Open(await _endpoint.AnswerAsync(Requests(_silo, _inbox.Term, number))).IsAccepted);
        Assert.Equal([0, 1, 2], _inbox.Take().Select(static message => ForwardMessage.Decode(message).FirstNumber));
    }

    [Fact]
    public async Task Requests_through_both_grains_are_taken_in_order()
    {
        Assert.False(Open(_sequencer.Answer(Requests(_silo, Guid.NewGuid(), 0))).IsAccepted);
        Assert.Null(_sequencer.Answer(Poll(_silo, _inbox.Term)));
        Assert.True(Open(_sequencer.Answer(Requests(_silo, _inbox.Term, 1))).IsAccepted);
        Assert.True(Open(await _endpoint.AnswerAsync(Requests(_silo, _inbox.Term, 0))).IsAccepted);
        Assert.Equal([0, 1], _inbox.Take().Select(static message => ForwardMessage.Decode(message).FirstNumber));
    }

    [Fact]
    public void Silo_uses_a_sequencer_only_after_it_has_accepted_a_probe_of_the_term()
    {
        GrainCall? located = static _ => throw new InvalidOperationException("no route");
        var finder = new SequencerFinder(() => Task.FromResult<GrainCall?>(located), _silo, _time);
        Assert.Null(finder.Find(_inbox.Term));
        located = message => Task.FromResult(_sequencer.Answer(message));
        Assert.Null(finder.Find(_inbox.Term));

        _time.Advance(TimeSpan.FromSeconds(1));
        Assert.Null(finder.Find(_inbox.Term));
        Assert.NotNull(finder.Find(_inbox.Term));

        var next = Guid.NewGuid();
        Assert.Null(finder.Find(next));
        Assert.Null(finder.Find(next));
    }

    [Fact]
    public async Task Probe_is_accepted_only_by_the_writer_of_its_term()
    {
        byte[] Probe(Guid term) => _silo.Seal(MessageKind.Requests, term.ToByteArray(), out _);
        Assert.True(Open(await _endpoint.AnswerAsync(Probe(_inbox.Term))).IsAccepted);
        Assert.False(Open(await _endpoint.AnswerAsync(Probe(Guid.NewGuid()))).IsAccepted);
        Assert.Empty(_inbox.Take());
    }

    [Fact]
    public void Silo_probes_once_for_each_interval_without_a_decision()
    {
        var (times, interval) = (new TermTimes(_time), TimeSpan.FromMilliseconds(30));
        _time.Advance(TimeSpan.FromSeconds(1));
        Assert.False(times.TryProbe(interval / 2));
        Assert.True(times.TryProbe(interval));
        Assert.False(times.TryProbe(interval));
        _time.Advance(interval);
        Assert.True(times.TryProbe(2 * interval));
    }

    [Fact]
    public void Silo_that_stops_does_not_count_its_activation()
    {
        _endpoint.Activate();
        Assert.True(_endpoint.IsActive);
        _endpoint.Leave();
        _endpoint.Activate();
        Assert.False(_endpoint.IsActive);
    }

    [Fact]
    public void Row_of_another_history_does_not_follow()
    {
        var (rules, other) = (new TermRules(), default(LogTail).Next(1, 1, "restored"u8.ToArray()));
        var next = s_row.AsTail().Next(2, 2, "next"u8.ToArray());
        Assert.True(rules.Follows(next, s_row.AsTail()));
        Assert.False(rules.Follows(next, other.AsTail()));
    }

    private static byte[] Poll(MessageSealer sealer, Guid host, bool asksForEarlyRows = false) => sealer.Seal(
        MessageKind.Poll, asksForEarlyRows ? [.. host.ToByteArray(), RowPoller.EarlyRowsFlag] : host.ToByteArray(), out _);

    private static byte[] Requests(MessageSealer sealer, Guid term, long number) => sealer.Seal(
        MessageKind.Requests, [.. term.ToByteArray(), .. new ForwardMessage(sealer.Silo, number, default, [new byte[1]]).Encode()],
        out _);

    private GrainReply Open(byte[]? response) => GrainReply.Decode(_silo.OpenInPlace([.. response!], out _)!.Value);

    private sealed class NoCommitWait : ICommitWait
    {
        public Task<LogTail> WaitForCommitAsync(long first, long through, CancellationToken cancellationToken) =>
            throw new NotSupportedException();
    }
}
