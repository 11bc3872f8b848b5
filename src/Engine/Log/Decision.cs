using Coordination.Protocol;

namespace Coordination.Engine.Log;

/// <summary>The numbers are part of the log format.</summary>
internal enum DecisionKind : byte
{
    /// <summary>The next entry of the batch is the result of the request.</summary>
    Applied = 0,
    Rejected = 1,

    /// <summary>The request repeats a numbered write, whose response is stored with its session.</summary>
    Repeat = 2,
}

/// <summary>The outcome of a request that a silo has forwarded to the leader.</summary>
/// <remarks>The log contains rejections, too. Otherwise request A could be rejected, a later request B be applied, and the leader
/// die before the silo learns of the rejection. The silo would forward A again, and A could then succeed after B.</remarks>
/// <param name="Silo">The incarnation of the silo.</param>
/// <param name="Number">The silo's number of the request. It starts at 0 in each epoch.</param>
/// <param name="Kind">The outcome.</param>
/// <param name="Error">Why the request is rejected.</param>
/// <param name="FailedOperation">The index of the operation that failed in a multi.</param>
internal readonly record struct Decision(
    Guid Silo, long Number, DecisionKind Kind, ErrorCode Error = ErrorCode.Ok, int FailedOperation = 0)
{
    /// <summary>The first decision of each row in a term of the log grain. It is of no silo, and no request has this outcome, so
    /// readers that do not know it ignore it.</summary>
    public static Decision MarkOf(Guid term) => new(term, 0, DecisionKind.Rejected);

    /// <summary>Returns the term of the log grain that a row belongs to; empty for none.</summary>
    public static Guid TermOf(ReadOnlyMemory<byte> body) =>
        new DecisionReader(new BatchReader(body).Decisions).TryRead(out var first) && first == MarkOf(first.Silo)
            ? first.Silo : Guid.Empty;
}

/// <summary>Combines the decisions of a batch into runs: consecutive requests of one silo with the same outcome.</summary>
internal sealed class DecisionWriter
{
    public List<(Decision First, int Count)> Runs { get; } = [];

    public void Add(in Decision decision)
    {
        if (Runs is [.., var (first, count)] && decision == first with { Number = first.Number + count })
            Runs[^1] = (first, count + 1);
        else
            Runs.Add((decision, 1));
    }
}

/// <summary>Reads <see cref="BatchReader.Decisions"/> in their order.</summary>
internal struct DecisionReader(ReadOnlyMemory<byte> encoded)
{
    /// <summary>The maximum number of requests that a batch decides.</summary>
    public const int MaxDecisions = 4096;

    private LogReader _reader = new(encoded);
    private Decision _next;
    private long _leftInRun;
    private long _total;

    /// <exception cref="MalformedRecordException">The decisions are malformed.</exception>
    public bool TryRead(out Decision decision)
    {
        if (_leftInRun == 0 && _reader.Remaining > 0)
            ReadRun();
        decision = _next;
        if (_leftInRun == 0)
            return false;
        _leftInRun--;
        _next = _next with { Number = _next.Number + 1 };
        return true;
    }

    /// <summary>Reads the rest of the current run, or the next one.</summary>
    /// <exception cref="MalformedRecordException">The decisions are malformed.</exception>
    public bool TryReadRun(out Decision first, out long count)
    {
        bool isRead = TryRead(out first);
        (count, _leftInRun) = (_leftInRun + 1, 0);
        return isRead;
    }

    private void ReadRun()
    {
        (var silo, long number, _leftInRun) = (_reader.ReadGuid(), _reader.ReadVariableLong(), _reader.ReadVariableLong());
        if (_leftInRun < 1 || _leftInRun > MaxDecisions - _total)
            throw new MalformedRecordException($"a run has the invalid number of {_leftInRun} decisions");
        _total += _leftInRun;
        _next = (DecisionKind)_reader.ReadByte() switch
        {
            DecisionKind.Rejected => new Decision(
                silo, number, DecisionKind.Rejected, (ErrorCode)_reader.ReadInt(), (int)_reader.ReadVariableLong()),
            (DecisionKind.Applied or DecisionKind.Repeat) and var kind => new Decision(silo, number, kind),
            var kind => throw new MalformedRecordException($"unknown kind of decision {(byte)kind}"),
        };
    }
}
