using Coordination.Hosting.Options;

namespace Coordination.ZooKeeperFrontend.Tests.Options;

public sealed class GatewayAddressTests
{
    private const string Secure = "--secure-client-port 2281 --secure-client-address 0.0.0.0";

    [Theory]
    [InlineData(Secure, "127.0.0.1")]
    [InlineData(Secure + " --tls-client-auth need", "127.0.0.1")]
    [InlineData(Secure + " --tls-client-auth want", "10.0.0.1")]
    [InlineData(Secure + " --client-address 0.0.0.0", "10.0.0.1")]
    [InlineData(Secure + " --silo-tls true", "10.0.0.1")]
    [InlineData(Secure + " --gateway-address 10.0.0.2", "10.0.0.2")]
    [InlineData("--secure-client-port 2281", "10.0.0.1")]
    [InlineData("--secure-client-address 0.0.0.0", "10.0.0.1")]
    public void Gateway_stays_on_loopback_where_remote_clients_need_certificates(string arguments, string expected)
    {
        string[] all = ["--silo-address", "10.0.0.1", .. arguments.Split(' ')];
        var values = OptionSources.Read(all, new Dictionary<string, string>(), []).Configuration;
        Assert.Equal(expected, $"{KnownOptions.GatewayAddress.Read(values)}");
    }
}
