using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Coordination.ZooKeeperFrontend.Tls;

namespace Coordination.ZooKeeperFrontend.Tests.Tls;

/// <summary>The formats of the file with a key store's password.</summary>
public sealed class PasswordFileTests
{
    [Theory]
    [InlineData("grün\r\n", "utf-8")]
    [InlineData("grün\r\n", "utf-16")]
    public async Task Password_is_the_first_line_in_any_encoding_with_BOM(string content, string encoding) =>
        Assert.Equal("CN=localhost", (await ReadAsync(content, Encoding.GetEncoding(encoding))).Server.TargetCertificate.Subject);

    [Theory]
    [InlineData("grün \n", "utf-8", "begins or ends with a space")]
    [InlineData("\ngrün\n", "utf-8", "is empty")]
    [InlineData("grün\n", "latin1", "has a character that is not UTF-8")]
    public async Task Password_with_invisible_mistake_is_reported_with_its_file(string content, string encoding, string expected)
    {
        var failure = await Assert.ThrowsAsync<CryptographicException>(() => ReadAsync(content, Encoding.GetEncoding(encoding)));
        Assert.Matches($"The password in line 1 of .*password {expected}", failure.Message);
    }

    private static async Task<TlsMaterial> ReadAsync(string password, Encoding encoding)
    {
        using var directory = new TemporaryDirectory();
        using var authority = new TestAuthority("the right authority");
        using var certificate = authority.Sign("CN=localhost");
        await File.WriteAllBytesAsync(directory.Combine("server.p12"), certificate.Export(X509ContentType.Pkcs12, "grün"));
        await File.WriteAllTextAsync(directory.Combine("password"), password, encoding);
        return TlsMaterial.Read(new TlsOptions { KeyStore = directory.Combine("server.p12"), PasswordFile = directory.Combine("password") });
    }
}
