using System.Security.Cryptography;
using Coordination.Protocol;

namespace Coordination.Client.Tests.Security;

/// <summary>A silo with a superuser, and the SASL user of an application.</summary>
public sealed class SiloWithUsers : IAsyncLifetime
{
    public static IReadOnlyList<Acl> Protection { get; } =
        [new(Permissions.All, new Identity("sasl", "billing")), new(Permissions.Read, new Identity("sasl", "monitor"))];

    public TestSilo Silo { get; private set; } = null!;

    private TemporaryDirectory Folder { get; } = new();

    public CoordinationClientOptions Stranger(string root) =>
        new() { ConnectionString = Silo.ConnectionString + root, SessionTimeout = TimeSpan.FromSeconds(40) };

    public CoordinationClientOptions Billing(string root) =>
        Stranger(root) with { Sasl = new("billing", "secret"), DefaultAcl = Protection };

    public CoordinationClientOptions Superuser(string root) =>
        Stranger(root) with { Credentials = [Credential.Digest("super", "secret")] };

    public async ValueTask InitializeAsync()
    {
        string users = Folder.Combine("users");
        await File.WriteAllTextAsync(users, "billing:secret\n");
        string digest = $"super:{Convert.ToBase64String(SHA1.HashData("super:secret"u8))}";
        Silo = await TestSilo.StartAsync(new() { Arguments = ["--sasl-users-file", users, "--super-digest", digest] });
    }

    public async ValueTask DisposeAsync()
    {
        await Silo.DisposeAsync();
        Folder.Dispose();
    }
}
