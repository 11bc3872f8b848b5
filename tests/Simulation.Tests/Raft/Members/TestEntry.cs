using Coordination.Consensus;

namespace Coordination.Simulation.Tests.Raft.Members;

/// <summary>An entry with a text or a membership.</summary>
internal sealed class TestEntry(EntryId id, string text, Membership? membership) : Entry(id, text.Length)
{
    public string Text { get; } = text;

    public override Membership? Membership { get; } = membership;

    public static TestEntry After(EntryId previous, long term, string text, Membership? membership = null)
    {
        // FNV-1a with 128 bits. The chain makes each checksum depend on all earlier entries.
        var hash = previous.Checksum ^ ((UInt128)term << 64) ^ (UInt128)(previous.Index + 1);
        foreach (char character in text + membership)
            hash = (hash ^ character) * (((UInt128)1 << 88) + 0x13b);
        return new TestEntry(new EntryId(previous.Index + 1, term, hash), text, membership);
    }
}
