using System.Security.Cryptography;
using Coordination.Engine.Security;

namespace Coordination.Engine.Tests.Security;

public sealed class DigestAlgorithmTests
{
    // The results of DigestAuthenticationProvider.generateDigest("super:test") in ZooKeeper 3.8.
    [Theory]
    [InlineData("SHA1", "super:D/InIHSb7yEEbrWz8b9l71RjZJU=")]
    [InlineData("sha-1", "super:D/InIHSb7yEEbrWz8b9l71RjZJU=")]
    [InlineData("SHA-256", "super:wjySwxg860UATFtciuZ1lpzrCHrPeov6SPu/ZD56uig=")]
    [InlineData("SHA256", "super:wjySwxg860UATFtciuZ1lpzrCHrPeov6SPu/ZD56uig=")]
    [InlineData("SHA-384", "super:FA/2SgoedA21NnGcUl5C1HBsMwuibAPXlAq/FqXTuUQPExUJgxpf8gWeD4eOupjP")]
    [InlineData("SHA-512", "super:cMAGk13FCMtJkaVQImGEKhjqoGELCiVjYdIhiD8stB1FnIpdGeFvKwAHh5mf4tUYmBR2ZY9181dZTXEHMlkVhg==")]
    [InlineData("SHA3-256", "super:cRy/KPYuDpW/dtsepniTMpuiuupnWgdU9txltIfv3hA=")]
    [InlineData("MD5", "super:yzhcGieXAe2NBWh0Znxa3g==")]
    public void FromCredentials_matches_ZooKeeper(string name, string expected)
    {
        SkipException.ThrowIf(name == "SHA3-256" && !SHA3_256.IsSupported, "macOS and older Windows have no SHA3");
        Assert.Equal(expected, DigestIdentity.FromCredentials("super:test"u8, DigestAlgorithm.Find(name)!).Id);
    }

    [Fact]
    public void Find_returns_null_for_unsupported_algorithm() => Assert.Null(DigestAlgorithm.Find("MD2"));
}
