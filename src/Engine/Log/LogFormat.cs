using Coordination.Protocol;

namespace Coordination.Engine.Log;

/// <summary>The format levels of the log.</summary>
/// <remarks>Each batch names the level that its reader must support. The level of the cluster limits what silos write: an entry
/// raises it when all silos support the new one.</remarks>
internal static class LogFormat
{
    public const int FirstLevel = 1;

    /// <summary>The level of an empty log, and of imports and backups. Higher levels only change rows.</summary>
    /// <remarks>All servers of an ensemble replay its log from this level, so it must equal that of 0.8.0.</remarks>
    public const int InitialLevel = 5;

    /// <summary>The highest level that this version supports.</summary>
    public const int MaxLevel = DigestLevel;

    /// <summary>The level from which on the checksum of a large row covers a digest of its body. A batch of this level is encoded
    /// like one of <see cref="ForwardingLevel"/>.</summary>
    public const int DigestLevel = 7;

    /// <summary>The level from which on silos can forward their writes to a single writer. A batch of this level ends
    /// with its <see cref="Decision"/>s.</summary>
    public const int ForwardingLevel = 6;

    /// <summary>The level that an ensemble needs: see <see cref="EntryKind.Ensemble"/>.</summary>
    public const int EnsembleLevel = 5;

    /// <summary>The level of numbered writes: see <see cref="EntryKind.Once"/>.</summary>
    public const int OnceLevel = 3;

    /// <summary>The level from which on the checkpoint has tables for keys that PostgreSQL cannot index or store as text. No
    /// entry needs it, but silos that do not support it would load a checkpoint without these rows.</summary>
    public const int UnindexableKeysLevel = 4;

    /// <summary>The level from which on the log records the clients of writes: see <see cref="EntryKind.Origin"/>.</summary>
    public const int OriginLevel = 5;

    public static bool HasDigest(ReadOnlySpan<byte> batch) => batch is [DigestLevel, ..];

    /// <exception cref="MalformedRecordException">This version does not support the level.</exception>
    internal static void Check(int level)
    {
        if (level > MaxLevel)
        {
            throw new MalformedRecordException(
                $"the log has format level {level}; this version supports levels up to {MaxLevel}. Use a newer version");
        }
    }
}
