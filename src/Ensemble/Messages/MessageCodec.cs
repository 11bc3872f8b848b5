using Coordination.Consensus;
using Coordination.Consensus.Messages;
using Coordination.Ensemble.Health;
using Coordination.Ensemble.Rows;
using Coordination.Ensemble.Servers;
using Coordination.Ensemble.Turns;
using Coordination.Protocol;
using Coordination.Storage;

namespace Coordination.Ensemble.Messages;

/// <summary>Encodes the messages between members: a byte for the type, the term, and the fields. The connection identifies sender
/// and recipient.</summary>
internal static class MessageCodec
{
    /// <summary>The first byte of a frame that carries a chunk of a message.</summary>
    public const byte ChunkMark = (byte)Kind.Chunk;

    // Two zxids, a checksum and the length of the body.
    private const int MinRowLength = 36;

    // The numbers are part of the protocol.
    private enum Kind : byte
    {
        AppendRequest = 1,
        AppendResponse = 2,
        HeartbeatRequest = 3,
        HeartbeatResponse = 4,
        VoteRequest = 5,
        VoteResponse = 6,
        TimeoutNow = 7,
        Proposal = 8,
        ReadIndexRequest = 9,
        ReadIndexResponse = 10,
        TurnRequest = 11,
        TurnGrant = 12,
        TurnRelease = 13,
        Probe = 14,
        ProbeResponse = 15,
        CommandRequest = 16,
        CommandResponse = 17,
        Forward = 18,
        FlushReport = 19,
        Chunk = 20,
        RepairRequest = 24,
        HealthRequest = 30,
        HealthResponse = 31,
    }

    public static void Write(JuteBuffer buffer, Message message)
    {
        switch (message)
        {
            case AppendRequest request:
                Begin(Kind.AppendRequest, request.Commit);
                WriteId(buffer, request.Previous);
                buffer.WriteInt(request.Entries.Count);
                foreach (var entry in request.Entries)
                    WriteRow(buffer, ((RowEntry)entry).Row);
                break;
            case AppendResponse response:
                Begin(Kind.AppendResponse, response.Index);
                buffer.WriteBool(response.Conflict is not null);
                if (response.Conflict is { } conflict)
                    WriteId(buffer, conflict);
                break;
            case HeartbeatRequest request:
                Begin(Kind.HeartbeatRequest, request.Commit, request.Read);
                break;
            case HeartbeatResponse response:
                Begin(Kind.HeartbeatResponse, response.Read);
                break;
            case VoteRequest request:
                Begin(Kind.VoteRequest);
                WriteId(buffer, request.Last);
                buffer.WriteByte((byte)request.Kind);
                break;
            case VoteResponse response:
                Begin(Kind.VoteResponse);
                buffer.WriteBool(response.IsPreVote);
                buffer.WriteBool(response.IsGranted);
                break;
            case HealthRequest:
                Begin(Kind.HealthRequest);
                break;
            case HealthResponse response:
                Begin(Kind.HealthResponse);
                response.Health.Write(buffer);
                break;
            case TimeoutNowRequest:
                Begin(Kind.TimeoutNow);
                break;
            case ProposalRequest request:
                Begin(Kind.Proposal);
                WriteId(buffer, request.Previous);
                WriteRow(buffer, ((RowEntry)request.Entry).Row);
                break;
            case ReadIndexRequest request:
                Begin(Kind.ReadIndexRequest, request.Request);
                break;
            case ReadIndexResponse response:
                Begin(Kind.ReadIndexResponse, response.Request, response.Index);
                break;
            case TurnRequest request:
                Begin(Kind.TurnRequest, request.Number);
                break;
            case TurnGrant grant:
                Begin(Kind.TurnGrant, grant.Number, grant.Position);
                break;
            case TurnRelease release:
                Begin(Kind.TurnRelease, release.Number);
                break;
            case Probe probe:
                Begin(Kind.Probe, probe.Number);
                if (probe.Committed is { } committed)
                    WriteId(buffer, committed);
                break;
            case ProbeResponse response:
                Begin(Kind.ProbeResponse, response.Number);
                buffer.WriteBuffer(EnsembleJson.Encode(response.Report));
                break;
            case RepairRequest:
                Begin(Kind.RepairRequest);
                break;
            case CommandRequest request:
                Begin(Kind.CommandRequest, request.Number);
                buffer.WriteBuffer(EnsembleJson.Encode(request.Command));
                break;
            case CommandResponse response:
                Begin(Kind.CommandResponse, response.Number);
                buffer.WriteBuffer(EnsembleJson.Encode(response.Result));
                break;
            case ForwardRequest request:
                Begin(Kind.Forward);
                buffer.WriteBuffer(request.Requests);
                break;
            case FlushReport report:
                Begin(Kind.FlushReport);
                WriteId(buffer, report.Flushed);
                break;
            default:
                throw new ArgumentException($"{message.GetType().Name} has no encoding", nameof(message));
        }

        void Begin(Kind kind, params ReadOnlySpan<long> numbers)
        {
            buffer.WriteByte((byte)kind);
            buffer.WriteLong(message.Term);
            foreach (long number in numbers)
                buffer.WriteLong(number);
        }
    }

    /// <summary>Reads a message, and ignores the bytes after it, which a later version may add.</summary>
    /// <exception cref="MalformedRecordException">The message is malformed, or a row does not match its checksum.</exception>
    public static Message Read(ReadOnlySpan<byte> frame, MemberId from, MemberId to)
    {
        var body = new JuteReader(frame);
        var kind = (Kind)body.ReadByte();
        var header = new Header(from, to, body.ReadLong());
        if (header.Term is < 0 or > int.MaxValue)
            throw new MalformedRecordException($"invalid term {header.Term}");
        return kind switch
        {
            Kind.AppendRequest => ReadAppend(header, ref body),
            Kind.AppendResponse => new AppendResponse(header, body.ReadLong(), body.ReadBool() ? ReadId(ref body) : null),
            Kind.HeartbeatRequest => new HeartbeatRequest(header, body.ReadLong(), body.ReadLong()),
            Kind.HeartbeatResponse => new HeartbeatResponse(header, body.ReadLong()),
            Kind.VoteRequest => new VoteRequest(header, ReadId(ref body), (ElectionKind)body.ReadByte()),
            Kind.VoteResponse => new VoteResponse(header, body.ReadBool(), body.ReadBool()),
            Kind.HealthRequest => new HealthRequest(header),
            Kind.HealthResponse => new HealthResponse(header, ServerHealth.Read(ref body)),
            Kind.TimeoutNow => new TimeoutNowRequest(header),
            Kind.Proposal => ReadProposal(header, ref body),
            Kind.ReadIndexRequest => new ReadIndexRequest(header, body.ReadLong()),
            Kind.ReadIndexResponse => new ReadIndexResponse(header, body.ReadLong(), body.ReadLong()),
            Kind.TurnRequest => new TurnRequest(header, body.ReadLong()),
            Kind.TurnGrant => new TurnGrant(header, body.ReadLong(), body.ReadLong()),
            Kind.TurnRelease => new TurnRelease(header, body.ReadLong()),
            Kind.Probe => new Probe(header, body.ReadLong()) { Committed = body.Remaining > 0 ? ReadId(ref body) : null },
            Kind.ProbeResponse => new ProbeResponse(header, body.ReadLong(), EnsembleJson.Decode<FolderReport>(body.ReadUtf8())),
            Kind.RepairRequest => new RepairRequest(header),
            Kind.CommandRequest => new CommandRequest(header, body.ReadLong(), EnsembleJson.Decode<Command>(body.ReadUtf8())),
            Kind.CommandResponse => new CommandResponse(
                header, body.ReadLong(), EnsembleJson.Decode<CommandResult>(body.ReadUtf8())),
            Kind.Forward => new ForwardRequest(header, LogRow.CopyBody(body.ReadBuffer(out _))),
            Kind.FlushReport => new FlushReport(header, ReadId(ref body)),
            _ => throw new MalformedRecordException($"unknown type of message {(byte)kind}"),
        };
    }

    /// <summary>Describes a message of which only the start has arrived.</summary>
    /// <returns>Null if it carries neither rows nor requests, or if its header is incomplete.</returns>
    public static TransitNotice? ReadStart(ReadOnlySpan<byte> start, MemberId from, MemberId to)
    {
        if (start.Length < 1 + sizeof(long) || (Kind)start[0] is not (Kind.AppendRequest or Kind.Forward or Kind.Proposal))
            return null;
        var header = new Header(from, to, new JuteReader(start[1..]).ReadLong());
        return new TransitNotice(header, (Kind)start[0] == Kind.AppendRequest ? TransitKind.Rows : TransitKind.Requests);
    }

    public static void WriteRow(JuteBuffer buffer, in LogRow row)
    {
        buffer.WriteLong(row.FirstZxid);
        buffer.WriteLong(row.LastZxid);
        WriteChecksum(buffer, row.Checksum);
        buffer.WriteBuffer(row.Body.Span);
    }

    /// <exception cref="MalformedRecordException">The row is malformed, or does not follow the previous one.</exception>
    public static LogRow ReadRow(ref JuteReader body, LogTail previous)
    {
        long firstZxid = body.ReadLong();
        long lastZxid = body.ReadLong();
        var checksum = ReadChecksum(ref body);
        var row = previous.Next(firstZxid, lastZxid, LogRow.CopyBody(body.ReadBuffer(out _)));
        return row.Checksum == checksum
            ? row
            : throw new MalformedRecordException($"row {row.Position} does not match its checksum");
    }

    public static void WriteChecksum(JuteBuffer buffer, UInt128 checksum)
    {
        buffer.WriteLong((long)(checksum >> 64));
        buffer.WriteLong((long)checksum);
    }

    public static UInt128 ReadChecksum(ref JuteReader body) => new((ulong)body.ReadLong(), (ulong)body.ReadLong());

    public static void WriteId(JuteBuffer buffer, EntryId id)
    {
        buffer.WriteLong(id.Index);
        buffer.WriteLong(id.Term);
        WriteChecksum(buffer, id.Checksum);
    }

    public static EntryId ReadId(ref JuteReader body) => new(body.ReadLong(), body.ReadLong(), ReadChecksum(ref body));

    private static AppendRequest ReadAppend(Header header, ref JuteReader body)
    {
        long commit = body.ReadLong();
        var previous = ReadId(ref body);
        var entries = new Entry[body.ReadCount(MinRowLength)];
        for (int i = 0; i < entries.Length; i++)
            entries[i] = ReadEntry(ref body, i == 0 ? previous : entries[i - 1].Id);
        return new AppendRequest(header, previous, entries, commit);
    }

    private static ProposalRequest ReadProposal(Header header, ref JuteReader body)
    {
        var previous = ReadId(ref body);
        return new ProposalRequest(header, previous, ReadEntry(ref body, previous));
    }

    private static RowEntry ReadEntry(ref JuteReader body, EntryId previous) =>
        new(ReadRow(ref body, new LogTail(previous.Index, 0, previous.Checksum)));
}
