using System.Security.Cryptography;
using System.Text;

namespace Coordination.WebConsole.Tests.Support;

public enum ServerKind
{
    /// <summary>The console of a silo.</summary>
    Silo,

    /// <summary><c>coordination console</c> with Apache ZooKeeper.</summary>
    ZooKeeper,
}

/// <summary>A server with a console, and a client of the superuser. The users of the file are editor, second and the read-only
/// viewer. The SASL user is worker. Each password is that of <see cref="PasswordOf"/>.</summary>
public sealed class ConsoleUnderTest : IAsyncDisposable
{
    private readonly TemporaryDirectory _files = new();
    private readonly List<CoordinationClient> _clients = [];
    private ToolProcess? _tool;

    private ConsoleUnderTest()
    {
    }

    public SiloProcess Server { get; private set; } = null!;

    public CoordinationClient Client { get; private set; } = null!;

    public Uri Url { get; private set; } = null!;

    /// <summary>The output of the process that contains the console.</summary>
    public string Output => _tool?.Output ?? Server.Output;

    public static string PasswordOf(string user) => $"{user}-pässword";

    public static Identity DigestOf(string user) =>
        new("digest", $"{user}:{Convert.ToBase64String(SHA1.HashData(Encoding.UTF8.GetBytes($"{user}:{PasswordOf(user)}")))}");

    public static CreateOptions OnlyFor(Identity identity) => new() { Acl = [new Acl(Permissions.All, identity)] };

    /// <param name="kind">The server.</param>
    /// <param name="arguments">Further options of the program that contains the console. Unless they say who may use it, visitors
    /// can read without a login.</param>
    public static async Task<ConsoleUnderTest> StartAsync(ServerKind kind, params string[] arguments)
    {
        var console = new ConsoleUnderTest();
        try
        {
            await console.LaunchAsync(kind, arguments);
            return console;
        }
        catch
        {
            await console.DisposeAsync();
            throw;
        }
    }

    /// <summary>Opens a session that ends with the server.</summary>
    public async Task<CoordinationClient> ConnectAsync(string? user = null, string? servers = null, string? name = null)
    {
        var client = await CoordinationClient.ConnectAsync(new CoordinationClientOptions
        {
            ConnectionString = servers ?? Server.HostAndPort,
            ClientName = name ?? ClientNames.Default,
            SessionTimeout = TimeSpan.FromSeconds(120),
            InitialConnectTimeout = TimeSpan.FromSeconds(90),
            RequestTimeout = TimeSpan.FromSeconds(90),
            CloseTimeout = TimeSpan.FromSeconds(1),
            Credentials = user is null ? [] : [Credential.Digest(user, PasswordOf(user))],
        });
        lock (_clients)
            _clients.Add(client);
        return client;
    }

    public async Task ReconnectAsync() => Client = await ConnectAsync("super");

    /// <summary>Creates a znode for one test.</summary>
    public async Task<string> CreateRootAsync(string data = "") =>
        (await Client.CreateAsync($"/test-{Guid.NewGuid():n}"[..14], data)).Path;

    public ApiClient Api(string? user = null) => new(Url, user);

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_clients.Select(static client => client.DisposeAsync().AsTask()));
        if (_tool is not null)
            await _tool.DisposeAsync();
        if (Server is not null)
            await Server.DisposeAsync();
        _files.Dispose();
    }

    private async Task LaunchAsync(ServerKind kind, string[] arguments)
    {
        if (!arguments.Intersect(["--console", "--console-anonymous-read", "--enforce-auth-enabled"]).Any())
            arguments = [.. arguments, .. SiloOptions.AnonymousConsole];
        string users = _files.Combine("users"), sasl = _files.Combine("jaas.conf");
        // As an editor on Windows saves it.
        await File.WriteAllTextAsync(
            users,
            string.Concat(((string[])["editor", "second", "viewer"]).Select(static user => $"{user}:{PasswordOf(user)}\r\n")),
            Encoding.UTF8);
        await File.WriteAllTextAsync(
            sasl, "Server { org.apache.zookeeper.server.auth.DigestLoginModule required user_worker=\"worker-password\"; };\n");
        string[] common = ["--sasl-users-file", sasl, "--super-digest", DigestOf("super").Id, "--max-session-timeout", "120000"];
        if (kind == ServerKind.Silo)
        {
            int port = FreePort.Take();
            Url = new Uri($"http://127.0.0.1:{port}");
            Server = await SiloProcess.StartAsync(new SiloOptions
            {
                NeedsNewProcess = true,
                Arguments =
                [
                    .. common, "--http-port", $"{port}", "--gateway-port", "0", "--console-users-file", users,
                    "--console-read-only", "viewer", .. arguments,
                ],
            });
        }
        else
        {
            Server = await SiloProcess.StartAsync(new SiloOptions { Command = ApacheZooKeeper.Command, Arguments = common });
            _tool = new ToolProcess(
                ["--servers", Server.HostAndPort, "--timeout", "60", "--users-file", users, "--read-only", "viewer", .. arguments]);
            Url = await _tool.ReadUrlAsync();
        }
        await ReconnectAsync();
    }
}
