using System.Text.Json.Serialization.Metadata;
using Coordination.Client.Requests;
using Coordination.Ensemble.Servers;
using Coordination.Inspection.Control;
using Coordination.Protocol;
using Coordination.ZooKeeperFrontend.History;

namespace Coordination.Compatibility.Tests;

/// <summary>The bytes of operators' messages. A tool of one version talks to silos of another.</summary>
public sealed class ControlMessageTests
{
    [Fact]
    public void Requests_keep_their_bytes()
    {
        Expect("00001B6C 00000002 2F61 00000001 0000000A", FrameOf(new TopRequest(new TopQuery("/a", TopOrder.Bytes, 10))));
        Expect("00001B6D 0000000000000017 01", FrameOf(new EndSessionRequest(0x17, isDryRun: true)));
        Expect("00001B6E 00000001 78 00000064 0000003C", FrameOf(new RestrictRequest(new("x", 100, 60))));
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
        Assert.Equal("0 Read, 1 BeginDrain, 2 EndDrain, 3 Reject, 4 Disconnect, 5 Advise", NumbersOf(typeof(BalanceCommand)));
        Assert.Equal("1 Status, 2 Probe, 3 AddMissing, 4 TakeOver", NumbersOf(typeof(FollowerCommand)));
        Assert.Equal("0 Status, 1 Add, 2 Remove, 3 Replace, 4 Transfer", NumbersOf(typeof(OperatorCommand)));
    }

    /// <remarks>The history and the ensemble send the server's own records, so a renamed property would change the protocol. Add
    /// a line to the file for a new property or value, and change none.</remarks>
    [Fact]
    public void Json_keeps_its_names_and_numbers()
    {
        JsonTypeInfo[] roots =
        [
            PastJson.Default.PastRequest, PastJson.Default.PastResponse, EnsembleJson.Default.CommandResult,
            TopReportJson.Default.TopReport, RestrictionJson.Default.RestrictionList,
        ];

        string[] lines = [.. roots.SelectMany(static root => Describe(root, [])).Distinct().Order(StringComparer.Ordinal)];

        Assert.Equal(File.ReadAllLines(Path.Combine(RepositoryRoot.Path, "tests/Compatibility.Tests/control-json.txt")), lines);
    }

    private static IEnumerable<string> Describe(JsonTypeInfo info, HashSet<Type> seen)
    {
        var type = info.Type;
        if (!seen.Add(type) || type == typeof(Protocol.ErrorCode))
            return [];
        if (type.IsEnum)
            return [$"{type.Name}: {NumbersOf(type)}"];
        if ((Nullable.GetUnderlyingType(type) ?? info.ElementType) is { } inner)
            return Describe(info.Options.GetTypeInfo(inner), seen);
        var properties = info.Properties.Where(static property => property.Get is not null).ToList();
        return
        [
            .. properties.Select(property => $"{type.Name}.{property.Name}"),
            .. properties.SelectMany(property => Describe(info.Options.GetTypeInfo(property.PropertyType), seen)),
        ];
    }

    private static string NumbersOf(Type type) =>
        string.Join(", ", Enum.GetValues(type).Cast<Enum>().Select(static value => $"{value:D} {value}"));

    private static void Expect(string hex, byte[] bytes) => Assert.Equal(Convert.FromHexString(hex.Replace(" ", "")), bytes);

    // Without its length and its xid.
    private static byte[] FrameOf(PendingRequest request)
    {
        using var buffer = new JuteBuffer();
        request.WriteFrame(buffer, xid: 1);
        return buffer.WrittenSpan[8..].ToArray();
    }
}
