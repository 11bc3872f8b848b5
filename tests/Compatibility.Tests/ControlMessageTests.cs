using Coordination.Client.Requests;
using Coordination.Gateway.Serving;
using Coordination.Inspection.Activity;
using Coordination.Inspection.Sessions;
using Coordination.Migration.Following;
using Coordination.Protocol;

namespace Coordination.Compatibility.Tests;

/// <summary>The bytes of operators' messages. A tool of one version talks to silos of another.</summary>
public sealed class ControlMessageTests
{
    [Fact]
    public void Requests_keep_their_bytes()
    {
        Expect("00001B6C 00000002 2F61 00000001 0000000A", FrameOf(new TopRequest(new TopQuery("/a", TopOrder.Bytes, 10))));
        Expect("00001B6D 0000000000000017 01 00", FrameOf(new EndSessionRequest(0x17, isDryRun: true)));
        Expect("00001B6E 00000001 78 00000064 0000003C 01", FrameOf(new RestrictRequest(new("x", 100, 60, true))));
    }

    [Fact]
    public void Responses_keep_their_bytes()
    {
        var id = new Guid([.. Enumerable.Repeat((byte)0xAB, 16)]);

        Expect("00000002 00000001 00000002 2F61", new SessionEphemerals(2, ["/a"]).Encode());
        Expect(
            $"{id:N} 01 00000003 00000004 01 00000001 0000000000000005 00000001 {id:N} 00000001 68",
            new SiloLoad(id, IsDraining: true, 3, 4, [5], [(id, "h")]).Encode());
        Expect(
            "01 0000000000000002 0000000000000003 00000002 00000005 00000001 61 00000000",
            new FollowerStatus(true, 2) { Time = 3, Digest = DigestResult.Equal, Servers = 5, Running = "a" }.Encode());
    }

    [Fact]
    public void Commands_keep_their_numbers()
    {
        Assert.Equal("0 Read, 1 BeginDrain, 2 EndDrain, 3 Reject, 4 Disconnect", NumbersOf<BalanceCommand>());
        Assert.Equal("1 Status, 2 Probe, 3 AddMissing, 4 TakeOver", NumbersOf<FollowerCommand>());
        Assert.Equal("0 Status, 1 Add, 2 Remove, 3 Replace, 4 Transfer", NumbersOf<Ensemble.Store.OperatorCommand>());
    }

    private static string NumbersOf<T>()
        where T : struct, Enum => string.Join(", ", Enum.GetValues<T>().Select(static value => $"{value:D} {value}"));

    private static void Expect(string hex, byte[] bytes) => Assert.Equal(Convert.FromHexString(hex.Replace(" ", "")), bytes);

    // Without its length and its xid.
    private static byte[] FrameOf(PendingRequest request)
    {
        using var buffer = new JuteBuffer();
        request.WriteFrame(buffer, xid: 1);
        return buffer.WrittenSpan[8..].ToArray();
    }
}
