namespace Coordination.Client.Tests.Sessions;

public sealed class ClientNameTests
{
    [Theory]
    [InlineData("two\nlines", 1)]
    [InlineData("right\u202eleft", 1)]
    [InlineData("x", 201)]
    [InlineData("ä", 101)]
    public void Constructor_rejects_an_invalid_name(string part, int count)
    {
        var options = new CoordinationClientOptions
        {
            ConnectionString = $"127.0.0.1:{FreePort.Take()}",
            ClientName = string.Concat(Enumerable.Repeat(part, count)),
        };
        var failure = Assert.Throws<ArgumentException>(() => new CoordinationClient(options));
        Assert.Equal("ClientName", failure.ParamName);
        Assert.Contains("at most 200 bytes", failure.Message);
    }
}
