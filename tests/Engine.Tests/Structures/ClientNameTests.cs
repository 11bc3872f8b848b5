using System.Text;
using Coordination.Engine.Log;
using Coordination.Engine.Requests;
using Coordination.Engine.Tests.Servers;
using Coordination.Protocol;

namespace Coordination.Engine.Tests.Structures;

public sealed class ClientNameTests
{
    private static readonly Identity s_address = new("ip", "10.0.0.1");

    [Fact]
    public void Default_names_application_machine_and_process() =>
        Assert.Equal($"Coordination.Engine.Tests@{Environment.MachineName}:{Environment.ProcessId}", ClientNames.Default);

    [Fact]
    public void Name_has_the_documented_encoding_in_an_origin() =>
        Assert.Equal("\0\u0002ip\u000810.0.0.1\u0002ip\u0008name=app"u8.ToArray(), Origin.Encode([s_address], "app"));

    [Theory]
    [InlineData("10.0.0.9")]
    [InlineData("name=x")]
    [InlineData("sasl:admin")]
    public void Name_is_neither_address_nor_identity(string name)
    {
        var origin = Origin.Decode(Origin.Encode([], name));
        Assert.Equal((name, null, 0), (origin.ClientName, origin.Address, origin.Identities.Count));
    }

    [Theory]
    [InlineData(Origin.MaxIdentities - 1, "app")]
    [InlineData(Origin.MaxIdentities, null)]
    public void Name_displaces_no_identity(int count, string? expected)
    {
        var origin = Origin.Decode(Origin.Encode([.. Enumerable.Range(0, count).Select(i => new Identity("sasl", $"{i}"))], "app"));
        Assert.Equal((count, expected), (origin.Identities.Count, origin.ClientName));
    }

    [Fact]
    public void Leader_receives_the_current_name_of_a_caller()
    {
        var codec = new RequestCodec();
        var caller = new Caller(1, 2, [s_address]);
        foreach (string? name in (string?[])[null, "first", "zweiter Näme", null])
        {
            caller = caller with { ClientName = name };
            using var buffer = new JuteBuffer();
            RequestCodec.Write(buffer, new TestRequest(caller, new DeleteOperation("/a"u8.ToArray(), -1)));
            var forwarded = codec.Read(buffer.WrittenSpan).Caller;
            Assert.Equal([s_address], forwarded.Identities);
            Assert.Equal(name, Origin.Decode(forwarded.EncodedOrigin).ClientName);
            Assert.Equal(name, Origin.Decode(caller.EncodedOrigin).ClientName);
        }
    }

    [Fact]
    public void Random_text_becomes_a_valid_name_that_the_log_keeps()
    {
        const string Characters = "a =,\t\n\r\0\u0085\u2028\u202eä字\ud83d\ude00";
        var random = new Random(1);
        for (int i = 0; i < 2000; i++)
        {
            string name = ClientNames.Clean(random.GetString(Characters, random.Next(1, 300)))!;
            ClientNames.Validate(name, nameof(name));
            Assert.InRange(Encoding.UTF8.GetByteCount(name), 1, ClientNames.MaxBytes);
            Assert.Equal(-1, name.AsSpan().IndexOfAny("\t\n\r\0\u0085\u2028\u202e"));
            Assert.Equal(name, Origin.Decode(Origin.Encode([s_address], name)).ClientName);
        }
    }
}
