using System.Text;
using Coordination.Engine.Log;
using Coordination.Engine.Requests;
using Coordination.Engine.Security;
using Coordination.Engine.Tests.Servers;
using Coordination.Engine.Validation;
using Coordination.Protocol;
using Coordination.Testing.States;

namespace Coordination.Engine.Tests.Structures;

public sealed class OriginTests : IDisposable
{
    private static readonly Identity s_first = new("ip", "10.0.0.1"), s_second = new("ip", "10.0.0.2");

    private readonly BatchWriter _batch = new();
    private WriteValidator _validator = new(CoordinationState.Genesis(), Guid.NewGuid());

    public static TheoryData<string> Algorithms => [.. DigestAlgorithm.Names];

    public void Dispose() => _batch.Dispose();

    [Fact]
    public void Origin_has_the_documented_encoding() =>
        Assert.Equal("\0\u0002ip\u000810.0.0.1\u0004sasl\u0003bob"u8.ToArray(), Origin.Encode([s_first, new("sasl", "bob")]));

    [Theory]
    [MemberData(nameof(Algorithms))]
    public void Origin_contains_neither_password_nor_hash(string name)
    {
        var algorithm = DigestAlgorithm.Find(name);
        byte[] encoded = Origin.Encode(
            [DigestIdentity.FromCredentials("bob:se:cret"u8, algorithm), DigestIdentity.FromCredentials("token"u8, algorithm)]);
        Assert.Equal("\0\u0006digest\u0003bob\u0006digest\0"u8.ToArray(), encoded);
    }

    [Fact]
    public void Invented_identities_do_not_displace_verified_ones()
    {
        var invented = Enumerable.Range(0, 200).Select(number => new Identity("digest", $"user{number}:hash"));
        var origin = Origin.Decode(Origin.Encode([s_first, .. invented, new("sasl", "bob")]));
        Assert.Equal(("10.0.0.1", true), (origin.Address, origin.IsTruncated));
        Assert.Equal(Origin.MaxIdentities - 1, origin.Identities.Count);
        Assert.Contains(new Identity("sasl", "bob"), origin.Identities);
    }

    [Fact]
    public void Long_identity_is_cut_between_characters()
    {
        var origin = Origin.Decode(Origin.Encode([new("x509", new string('ä', 1000))]));
        Assert.True(origin.IsTruncated);
        Assert.Equal(new string('ä', 127), Assert.Single(origin.Identities).Id);
    }

    [Theory]
    [InlineData(new byte[0])]
    [InlineData(new byte[] { 4 })] // an unknown flag
    [InlineData(new byte[] { 0, 1, 65 })] // no id
    [InlineData(new byte[] { 0, 1, 65, 2, 65 })] // a part of an id
    public void Decoder_rejects_malformed_origin(byte[] encoded) =>
        Assert.Throws<MalformedRecordException>(() => Origin.Decode(encoded));

    [Fact]
    public void Changed_identities_change_the_origin_of_a_caller()
    {
        var caller = new Caller(0, 0, [s_first]);
        Assert.Empty(Origin.Decode(caller.EncodedOrigin).Identities);
        Assert.Single(Origin.Decode(caller.With(new("sasl", "bob")).EncodedOrigin).Identities);
    }

    [Fact]
    public void Consecutive_writes_share_their_origin_within_a_row()
    {
        Create("/a", s_first);
        Create("/b", s_first);
        Create("/c", s_second);
        Create("/d", s_first);
        Assert.Equal(["service", "10.0.0.1", "10.0.0.1", "10.0.0.2", "10.0.0.1"], ReadAddresses());
        Assert.Equal(2, _batch.Body.Span.Count("10.0.0.1"u8));

        _batch.Clear();
        Create("/e", s_first);
        Assert.Equal(["10.0.0.1"], ReadAddresses());
    }

    [Fact]
    public void Rejected_write_leaves_no_origin()
    {
        Create("/a", s_first);
        Create("/a", s_second);
        Create("/b", s_second);
        Create("/b", s_first);
        Create("/c", s_second);
        Assert.Equal(["service", "10.0.0.1", "10.0.0.2", "10.0.0.2"], ReadAddresses());
    }

    [Fact]
    public void Origins_begin_when_the_level_is_raised()
    {
        _validator = new WriteValidator(CheckpointRows.Genesis(LogFormat.OriginLevel - 1).Load(), Guid.NewGuid());
        Create("/a", s_first);
        Validate(Caller.Service, new RaiseFormatLevelOperation(LogFormat.OriginLevel));
        Assert.Equal(LogFormat.FirstLevel, _batch.Body.Span[0]);
        Create("/b", s_first);
        Assert.Equal(LogFormat.OriginLevel, _batch.Body.Span[0]);
        Assert.Equal([null, null, null, "10.0.0.1"], ReadAddresses());
    }

    [Fact]
    public void Numbered_write_with_an_origin_needs_the_level_of_origins()
    {
        _batch.BeginEntry(new EntryHeader(1, 0, 1, 0));
        _batch.WriteOrigin(Origin.Encode([s_first]));
        _batch.WriteOnce(new OnceNumber(1, 1));
        _batch.WriteDelete("/a"u8);
        _batch.EndEntry(1);
        Assert.Equal(LogFormat.OriginLevel, _batch.Body.Span[0]);
        Assert.Equal(["10.0.0.1"], ReadAddresses());
    }

    private void Create(string path, Identity address) => Validate(
        new Caller(0, 0, [address]), new CreateOperation(Encoding.UTF8.GetBytes(path), [], [Acl.Open], 0, returnsStat: false));

    private void Validate(Caller caller, WriteOperation operation) =>
        _validator.Validate(new TestRequest(caller, operation), 1, _batch);

    private List<string?> ReadAddresses()
    {
        var addresses = new List<string?>();
        var reader = new BatchReader(_batch.Body);
        while (reader.TryRead(out _))
        {
            var origin = reader.Origin.IsEmpty ? null : Origin.Decode(reader.Origin);
            addresses.Add(origin is { IsService: true } ? "service" : origin?.Address);
        }
        return addresses;
    }
}
