using Coordination.Consensus;
using Coordination.Consensus.Messages;
using Coordination.Ensemble.Copies;
using Coordination.Ensemble.Disk;
using Coordination.Ensemble.Health;
using Coordination.Ensemble.Messages;
using Coordination.Ensemble.Rows;
using Coordination.Ensemble.Servers;
using Coordination.Ensemble.Transport;
using Coordination.Ensemble.Turns;
using Coordination.Protocol;
using Coordination.Simulation.Tests.Ensembles.Simulating;
using Coordination.Storage;

namespace Coordination.Simulation.Tests.Ensembles;

/// <summary>The encoding of the connections between members.</summary>
public sealed class ProtocolTests
{
    private static readonly Header _header = new(new MemberId(1, 11), new MemberId(2, 22), 3);
    private static readonly Hello _hello = new(Hello.CurrentVersion, "cluster", _header.From, Purpose.Messages)
    {
        Introduction = new Introduction("host", 2888)
        {
            Ensemble = Guid.AllBitsSet,
            Predecessors = [new Guid(1, 2, 3, new byte[8])],
            Committed = new EntryId(4, 5, UInt128.MaxValue),
            HasLeader = true,
        },
    };

    [Fact]
    public void Introduction_is_an_optional_end_of_the_hello()
    {
        byte[] plain = Encode((_hello with { Introduction = null }).Write);
        byte[] frame = Encode(_hello.Write);
        Assert.Equal(plain, frame[..plain.Length]);
        Assert.Null(Hello.Read(plain).Introduction);
        Assert.Equal(frame, Encode(Hello.Read(frame).Write));
    }

    [Fact]
    public void Messages_survive_a_round_trip()
    {
        foreach (var message in Messages())
        {
            var read = Decode(Encode(message));
            Assert.Equal((message.GetType(), _header), (read.GetType(), read.Header));
            Assert.Equal(Encode(message), Encode(read));
        }
    }

    [Fact]
    public void Changed_row_is_rejected()
    {
        byte[] frame = Encode(Messages().First());
        frame[^2] ^= 1;
        Assert.Contains("does not match its checksum", Assert.Throws<MalformedRecordException>(() => Decode(frame)).Message);
    }

    [Fact]
    public void Random_frames_are_read_or_rejected_as_malformed()
    {
        var random = new Random(1);
        (byte[] Valid, Action<byte[]> Read)[] frames =
        [
            .. Messages().Select(static message => (Encode(message), (Action<byte[]>)(static frame => Decode(frame)))),
            (Encode(new Hello(1, "cluster", _header.From, Purpose.Transfer).Write), static frame => Hello.Read(frame)),
            (Encode(_hello.Write), static frame => Hello.Read(frame)),
            (Encode(new TransferHeader(1, Guid.Empty, new byte[32], default, 1).Write), static frame => TransferHeader.Read(frame)),
        ];
        int rejected = 0;
        for (int i = 0; i < 20_000; i++)
        {
            var (valid, read) = frames[i % frames.Length];
            byte[] frame = valid[..(random.Next(4) == 0 ? random.Next(1, valid.Length) : valid.Length)];
            for (int changes = random.Next(1, 4); changes > 0; changes--)
                frame[random.Next(frame.Length)] = random.Next(2) == 0 ? (byte)random.Next(256) : valid[random.Next(valid.Length)];
            var failure = Record.Exception(() => read(frame));
            Assert.True(failure is null or MalformedRecordException, $"{Convert.ToHexString(frame)}: {failure}");
            rejected += failure is null ? 0 : 1;
        }
        Assert.InRange(rejected, 1_000, 19_000);
    }

    [Fact]
    public async Task Frames_of_any_length_are_read()
    {
        int[] lengths = [0, 1, 4091, 5000, 0, 3 << 20, 7, 200_000, 3];
        using var buffer = new JuteBuffer();
        foreach (int length in lengths)
            FrameStream.Encode(buffer, length, static (buffer, length) => buffer.Append(length).Fill((byte)length));
        using var frames = new FrameStream(new MemoryStream(buffer.WrittenSpan.ToArray()));
        foreach (int length in lengths)
        {
            var frame = await frames.ReadAsync(FrameStream.MaxLength, default);
            Assert.Equal((length, false), (frame.Length, frame.Span.ContainsAnyExcept((byte)length)));
        }
        await Assert.ThrowsAsync<EndOfStreamException>(async () => await frames.ReadAsync(FrameStream.MaxLength, default));
    }

    [Theory]
    [InlineData("ruok")]
    [InlineData("\xff\xff\xff\xff")]
    public async Task Frame_above_the_limit_is_rejected(string start)
    {
        using var frames = new FrameStream(new MemoryStream([.. start.Select(static c => (byte)c)]));
        await Assert.ThrowsAsync<MalformedRecordException>(async () => await frames.ReadAsync(Hello.MaxLength, default));
    }

    private static IEnumerable<Message> Messages()
    {
        var silo = new SiloEntry(Guid.Empty, "a:1", SiloRole.Observer, 5);
        var state = new EnsembleState(Guid.Empty, 1, ServerList.Parse("1=a:1,2=b:1;3"), 1, [new RegisteredSilo(1, 11, 1, silo)]);
        var start = RowEntry.BeginEpoch(default, 3, DateTimeOffset.UnixEpoch);
        var change = RowEntry.ChangeState(start.Row.AsTail(), state, changesMembers: true, DateTimeOffset.UnixEpoch);
        var write = new RowEntry(SimulatedSilo.CreateRow(change.Row.AsTail(), 1));
        var numbers = new Dictionary<int, long> { [1] = 2 };
        return
        [
            new AppendRequest(_header, start.Id, [change, write], 1), new AppendResponse(_header, 1),
            new AppendResponse(_header, 1, start.Id),
            new HeartbeatRequest(_header, 1, 2), new HeartbeatResponse(_header, 2),
            new VoteRequest(_header, write.Id, ElectionKind.Transfer),
            new VoteResponse(_header, true, false), new TimeoutNowRequest(_header), new ProposalRequest(_header, change.Id, write),
            new ReadIndexRequest(_header, 1), new ReadIndexResponse(_header, 1, 2), new TurnRequest(_header, 1),
            new TurnGrant(_header, 1, 2),
            new TurnRelease(_header, 1), new Probe(_header, 1), new Probe(_header, 1) { Committed = write.Id },
            new HealthRequest(_header),
            new HealthResponse(_header, new(1, true, false, DiskState.Slow, TimeSpan.FromSeconds(2), 3, 4, DataState.Damaged)),
            new ForwardRequest(_header, [1, 2]), new FlushReport(_header, write.Id),
            new ProbeResponse(_header, 1, new FolderReport(FolderKind.Member, "1, 2", "a:1", Guid.Empty, 1, 2)),
            new ProbeResponse(_header, 1, new FolderReport(FolderKind.Joining, "", "", Guid.Empty, 1, 2)
            {
                Witnessed = new(1, 2), Damage = Damage.Log, FormerFolders = [3], Digests = [new(4, ulong.MaxValue)],
                CommittedChecksum = UInt128.MaxValue, Predecessors = [Guid.AllBitsSet], Addresses = ["1=a:1"],
            }),
            new RepairRequest(_header),
            new CommandRequest(_header, 1, new Command(CommandKind.Add) { Server = state.Servers[0], Entry = silo, Version = 1 }),
            new CommandResponse(_header, 1, new CommandResult(ErrorCode.BadVersion, "why", 1, 2, state, numbers, numbers)),
        ];
    }

    private static byte[] Encode(Message message) => Encode(buffer => MessageCodec.Write(buffer, message));

    private static byte[] Encode(Action<JuteBuffer> write)
    {
        using var buffer = new JuteBuffer();
        write(buffer);
        return buffer.WrittenSpan.ToArray();
    }

    private static Message Decode(byte[] frame) => MessageCodec.Read(frame, _header.From, _header.To);
}
