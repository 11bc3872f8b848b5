using System.CommandLine;
using System.Net;
using Coordination.Hosting.Options;
using Coordination.Tool.Commands.Operating;

namespace Coordination.Tool.Commands;

/// <summary><c>console</c>: serves the web console and the HTTP API for any ZooKeeper.</summary>
internal sealed class ConsoleCommand
{
    private ConsoleCommand()
    {
    }

    public Option<int> Port { get; } =
        NumberOption.Create(
            "--http-port", "PORT", "the port of the console; 0 for any free one", minimum: 0, 8081, ushort.MaxValue);

    public Option<string> Address { get; } =
        new("--http-address") { HelpName = "ADDRESS", Description = "the IP address to listen on; 127.0.0.1 if omitted" };

    public Option<bool> AllowsRemote { get; } =
        new("--console") { Description = "also serve other machines and proxies" };

    public Option<bool> AnonymousRead { get; } =
        new("--console-anonymous-read") { Description = "visitors can read without a login" };

    public Option<string> PathPrefix { get; } =
        new("--console-path-prefix") { HelpName = "PATH", Description = "the path below which a proxy serves the console" };

    public Option<string> UsersFile { get; } =
        new("--users-file") { HelpName = "FILE", Description = "users who can log in, as lines USER:PASSWORD" };

    public Option<string> ReadOnly { get; } =
        new("--read-only") { HelpName = "USERS", Description = "users of that file who may only read, separated by commas" };

    public static Command Create()
    {
        var options = new ConsoleCommand();
        var command = new Command("console", "Serve the web console and the HTTP API for these servers.")
        {
            options.Port, options.Address, options.AllowsRemote, options.AnonymousRead, options.PathPrefix, options.UsersFile,
            options.ReadOnly, ConnectionListOption.AdminPort,
        };
        CommandScope.SetAction(command, scope => ConsoleServer.RunAsync(scope, options));
        return command;
    }

    /// <exception cref="ToolException">The address is invalid, or needs <see cref="AllowsRemote"/>.</exception>
    public IPEndPoint ReadEndPoint(ParseResult arguments)
    {
        string text = arguments.GetValue(Address) ?? $"{IPAddress.Loopback}";
        if (!IPAddress.TryParse(text, out var address))
            throw new ToolException(ExitCode.Usage, $"--http-address needs an IP address, such as 127.0.0.1, not '{text}'");
        return IPAddress.IsLoopback(address) || arguments.GetValue(AllowsRemote)
            ? new IPEndPoint(address, arguments.GetValue(Port))
            : throw new ToolException(ExitCode.Usage, $"other machines can reach {address}; add --console true to serve them");
    }

    /// <exception cref="ToolException">The prefix is invalid, or needs <see cref="AllowsRemote"/>.</exception>
    public string ReadPathPrefix(ParseResult arguments)
    {
        string text = arguments.GetValue(PathPrefix) ?? "";
        string prefix = PathPrefixOption.Parse(text)
            ?? throw new ToolException(ExitCode.Usage, $"--console-path-prefix needs {PathPrefixOption.Expected}, not '{text}'");
        return prefix.Length == 0 || arguments.GetValue(AllowsRemote)
            ? prefix
            : throw new ToolException(ExitCode.Usage, "--console-path-prefix is for a proxy, so it needs --console true");
    }

    /// <summary>Whether visitors can read without a login.</summary>
    /// <remarks>Every client of the console presents the certificate, whose permissions visitors must not get.</remarks>
    /// <exception cref="ToolException">The option is set although there is a client certificate.</exception>
    public bool ReadAnonymousRead(ParseResult arguments, bool hasCertificate) => arguments.GetValue(AnonymousRead) switch
    {
        true when hasCertificate => throw new ToolException(
            ExitCode.Usage,
            "--console-anonymous-read would give every visitor the permissions of the client certificate; remove it and log in"),
        var value => value,
    };
}
