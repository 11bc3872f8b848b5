using System.Text;
using Coordination.Engine.Checkpoint;
using Coordination.Engine.Log;
using Coordination.Testing.States;

namespace Coordination.Engine.Tests.Structures;

public sealed class SiloBatchEntryTests
{
    // A row of an early version: SiloBatch, create /a, ForgetSilos, set /a to "x".
    private static readonly byte[] s_row = Convert.FromHexString(
        "0200000004000000010000000100000000000003E80000000000000000000000000C33221100554477668899AABBCCDDEEFF"
        + "0000000000000005000000010000000200000000000003E800000000000000000000000001000000022F6100000000000000"
        + "00000000000000000000000001000000010000000300000000000003E80000000000000000000000000D0000000000000003"
        + "0000001033221100554477668899AABBCCDDEEFF000000010000000400000000000003E80000000000000000000000000300"
        + "0000022F61000000017800000001");

    [Fact]
    public void Silo_batch_entries_are_ignored()
    {
        var state = CheckpointRows.Genesis().Load();
        var results = new List<ChangeResult>();
        var reader = new BatchReader(s_row);
        while (reader.TryRead(out var entry))
            state.Apply(entry, results);

        Assert.Equal(Zxid.FirstOf(1) + 4, state.LastZxid);
        Assert.Equal("x", Encoding.UTF8.GetString(state.Tree.Find("/a"u8)!.Data));

        var rows = CheckpointRows.Genesis();
        var builder = new CheckpointBuilder(rows.State);
        builder.Fold(1, default, s_row);
        rows.CarryOut(builder.ToDelta(new Dictionary<long, byte[]?>(), applied: null));
        Assert.Equal(StateText.Of(state, [s_row]), StateText.Of(rows.Load(), [s_row]));
    }
}
