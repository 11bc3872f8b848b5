using Coordination.Inspection;

namespace Coordination.WebConsole.Tests.Formats;

public sealed class FilterTextTests
{
    [Theory]
    [InlineData(" 10.0.0.7:51234 ", "10.0.0.7")]
    [InlineData("/10.0.0.7:51234[1]", "10.0.0.7")]
    [InlineData("10.0.0.7:51234 (45 %)", "10.0.0.7")]
    [InlineData("ip:10.0.0.7", "10.0.0.7")]
    [InlineData("[::ffff:10.0.0.7]:51234", "10.0.0.7")]
    [InlineData("0:0:0:0:0:0:0:1", "::1")]
    [InlineData("10.0.0.0/24", "10.0.0.0/24")]
    [InlineData("session 0x10000d2b5f50007", "0x10000d2b5f50007")]
    [InlineData("sid=0x10000d2b5f50007,", "0x10000d2b5f50007")]
    [InlineData("digest:alice:aYXlLOpEooaV1cRAvUL1fp9Qt7E=", "digest:alice")]
    [InlineData("Deploy@ci-7:5120 (4.5 %)", "Deploy@ci-7:5120")]
    [InlineData("session manager", "session manager")]
    [InlineData("x509:CN=solr,O=Search", "x509:CN=solr,O=Search")]
    public void Client_is_reduced_to_what_the_log_records(string text, string expected)
    {
        Assert.True(FilterText.TryParseClient(text, out string client, out string cause), cause);
        Assert.Equal(expected, client);
    }

    [Theory]
    [InlineData("", "names no client")]
    [InlineData("10.0.0.", "must be complete")]
    [InlineData("10.0.0", "must be complete")]
    [InlineData("10.0.0.0/33", "must be complete")]
    [InlineData("10.0.0.7,10.0.0.8", "is a list")]
    [InlineData("alice, bob", "is a list")]
    [InlineData("0x12g", "hexadecimal digits")]
    [InlineData("through Orleans", "does not record")]
    public void Client_that_cannot_match_is_rejected_with_the_cause(string text, string expected)
    {
        Assert.False(FilterText.TryParseClient(text, out _, out string cause));
        Assert.Contains(expected, cause);
    }
}
