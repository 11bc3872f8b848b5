using System.Net;
using System.Net.Sockets;
using Coordination.Consensus;
using Coordination.Consensus.Messages;
using Coordination.Ensemble;
using Coordination.Ensemble.Messages;
using Coordination.Ensemble.Rows;
using Coordination.Ensemble.Servers;
using Coordination.Ensemble.Transport;
using Coordination.Storage;
using Microsoft.Extensions.Logging.Abstractions;

namespace Coordination.Simulation.Tests.Ensembles;

/// <summary>A leader and a follower have dialled each other, and each sends on another connection.</summary>
public sealed class CrossedConnectionTests : IAsyncLifetime, IPeerListener
{
    private static readonly MemberId s_leader = new(1, 11);
    private static readonly MemberId s_follower = new(2, 22);
    private static readonly Header s_header = new(s_leader, s_follower, 1);
    private static readonly FlushReport s_report = new(s_header, default);
    private static readonly AppendRequest s_notice = new(s_header, default, [], Commit: 1);
    private static readonly AppendRequest s_row =
        s_notice with { Entries = [RowEntry.BeginEpoch(default, 1, DateTimeOffset.UnixEpoch)] };

    private readonly CancellationTokenSource _stopping = new(Wait.Timeout);
    private readonly SemaphoreSlim _connected = new(0);
    private readonly SemaphoreSlim _delivered = new(0);
    private readonly TcpListener _leaderPort = new(IPAddress.Loopback, 0);
    private readonly TcpListener _followerPort = new(IPAddress.Loopback, 0);
    private PeerNetwork _network = null!;
    private Task _listening = Task.CompletedTask;
    private FrameStream _toLeader = null!;
    private FrameStream _fromLeader = null!;

    public async ValueTask InitializeAsync()
    {
        var token = _stopping.Token;
        var log = new MemberLogger(NullLogger<EnsembleNode>.Instance);
        // The clock stands still, so a notice that waits is never sent by itself.
        _network = new PeerNetwork(s_leader, new Handshakes(s_leader, "c", tls: null), this, log, token)
        {
            Time = new ManualTimeProvider(),
        };
        _leaderPort.Start();
        _followerPort.Start();
        _listening = _network.ListenAsync(_leaderPort.Server, static (frames, _) => frames.Dispose());
        var follower = new Handshakes(s_follower, "c", tls: null);

        _network.Check(AddressOf(s_follower, _followerPort).ToLookup(static server => server.Id));
        (_toLeader, _) = await follower.AcceptAsync(await _followerPort.AcceptSocketAsync(token), token);
        await _connected.WaitAsync(token);
        (_fromLeader, _) = await follower.ConnectAsync(AddressOf(s_leader, _leaderPort), Purpose.Messages, token);
        await _connected.WaitAsync(token);
    }

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        _network.Close();
        await _listening;
        _toLeader.Dispose();
        _fromLeader.Dispose();
        _leaderPort.Dispose();
        _followerPort.Dispose();
        _connected.Dispose();
        _delivered.Dispose();
        _stopping.Dispose();
    }

    void IPeerListener.Connected(MemberId peer) => _connected.Release();

    void IPeerListener.Deliver(List<Message> messages)
    {
        if (messages.Exists(static message => message is ForwardRequest))
            _delivered.Release();
    }

    void IPeerListener.Disconnected(MemberId peer)
    {
    }

    [Fact]
    public async Task Follower_receives_flush_reports_when_it_has_forwarded()
    {
        Send(s_report, s_row);
        Assert.IsType<AppendRequest>(await ReceiveAsync());

        await ForwardAsync();
        Send(s_report, s_row);

        Assert.IsType<FlushReport>(await ReceiveAsync());
    }

    [Fact]
    public async Task Follower_is_notified_of_a_commit_at_once_when_it_has_forwarded()
    {
        for (int row = 0; row < 20; row++)
        {
            Send(s_row);
            await ReceiveAsync();
        }

        await ForwardAsync();
        Send(s_notice);

        Assert.Empty(Assert.IsType<AppendRequest>(await ReceiveAsync()).Entries);
    }

    private static EnsembleServer[] AddressOf(MemberId member, TcpListener port) =>
        [new(member.Server, "127.0.0.1", ((IPEndPoint)port.LocalEndpoint).Port, 0, SiloRole.Participant, "")];

    private void Send(params Message[] messages)
    {
        foreach (var message in messages)
            _network.Send(message);
        _network.Flush();
    }

    private async Task ForwardAsync()
    {
        var request = new ForwardRequest(new Header(s_follower, s_leader, 1), [1]);
        await _toLeader.WriteFrameAsync(buffer => MessageCodec.Write(buffer, request), _stopping.Token);
        await _delivered.WaitAsync(_stopping.Token);
    }

    private async Task<Message> ReceiveAsync() =>
        MessageCodec.Read((await _fromLeader.ReadAsync(FrameStream.MaxLength, _stopping.Token)).Span, s_leader, s_follower);
}
