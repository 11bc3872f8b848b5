using System.Globalization;
using System.Text;

namespace Coordination.Cluster.Tests.Crashes.Load;

/// <summary>A write that was sent, and its outcome.</summary>
internal sealed class Write
{
    internal required string Writer { get; init; }

    /// <summary>The writer's number of the write, in the order of sending.</summary>
    internal required int Number { get; init; }

    internal required WriteKind Kind { get; init; }

    /// <summary>The znode that is created or deleted; the prefix of a sequential one; the register of a set.</summary>
    internal required string Path { get; init; }

    /// <summary>The expected version of a set.</summary>
    internal int ExpectedVersion { get; init; }

    internal required long SessionId { get; init; }

    /// <summary>A timestamp of the stopwatch.</summary>
    internal required long SentAt { get; init; }

    internal WriteOutcome Outcome { get; set; }

    /// <summary>The zxid of the write, as in a Stat; 0 while it is unknown.</summary>
    internal long Zxid { get; set; }

    /// <summary>The path of a sequential znode.</summary>
    internal string? CreatedPath { get; set; }

    /// <summary>The write that deletes the created znode.</summary>
    internal Write? DeletedBy { get; set; }

    /// <summary>Whether the znode was compared since the last restart that could have changed it.</summary>
    internal bool IsCompared { get; set; }

    internal string Name => Path[(Path.LastIndexOf('/') + 1)..];

    internal bool MustExist => Outcome is WriteOutcome.Acknowledged or WriteOutcome.Found;

    /// <summary>Data that is unique to this write. Some of it fills several pages of a disk.</summary>
    internal byte[] Data
    {
        get
        {
            string identity = string.Create(CultureInfo.InvariantCulture, $"{Writer} {Number} ");
            int padding = Number % 50 == 49 ? 40_000 : Number % 97;
            byte[] data = new byte[identity.Length + padding];
            Encoding.ASCII.GetBytes(identity, data);
            new Random(Number).NextBytes(data.AsSpan(identity.Length));
            return data;
        }
    }

    public override string ToString() => $"{Kind} {Number} of {Writer} ({Path}, {Outcome}, zxid 0x{Zxid:x})";
}
