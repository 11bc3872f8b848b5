using System.Net.Sockets;
using System.Security.Cryptography;
using Coordination.Hosting.Options;
using Coordination.Storage;
using Coordination.Tool.Commands.Operating;
using Coordination.Tool.Connecting;
using Coordination.WebConsole;
using Coordination.WebConsole.Servers;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Coordination.Tool.Commands;

/// <summary>The web server of <see cref="ConsoleCommand"/>. It is a class of its own, so that other commands do not load ASP.NET
/// Core.</summary>
internal static class ConsoleServer
{
    private static readonly TimeSpan s_stopTimeout = TimeSpan.FromSeconds(5);

    public static async Task RunAsync(CommandScope scope, ConsoleCommand command)
    {
        var arguments = scope.Arguments;
        var endPoint = command.ReadEndPoint(arguments);
        string prefix = command.ReadPathPrefix(arguments);
        var options = ConnectionOptions.Read(arguments);
        bool allowsAnonymousRead = command.ReadAnonymousRead(arguments, options.Tls?.ClientCertificateContext is not null);
        string password = RandomNumberGenerator.GetHexString(24, lowercase: true);
        var fileUsers = ReadUsers(arguments.GetValue(command.UsersFile));
        var readOnly = (arguments.GetValue(command.ReadOnly) ?? "")
            .Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries).ToHashSet();
        // A misspelled name would leave the user with the right to write.
        if (readOnly.Except(fileUsers.Names).FirstOrDefault() is { } unknown)
            throw new ToolException(ExitCode.Usage, $"--read-only contains {unknown}, who is not in --users-file");
        var users = new RemoteUsers(options, password, fileUsers.FindPassword, readOnly);
        // Reports wrong servers and credentials now, instead of on the first page.
        await (await scope.ConnectAsync(isReadOnly: true)).DisposeAsync();

        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel => kestrel.Listen(endPoint));
        builder.Logging.AddFilter("Microsoft", LogLevel.Error).AddFilter("Microsoft.Extensions.Hosting", LogLevel.None)
            .AddSimpleConsole(static format =>
                (format.SingleLine, format.UseUtcTimestamp, format.TimestampFormat) = (true, true, "yyyy-MM-ddTHH:mm:ss.fffZ "));
        await using var app = builder.Build();
        var settings = new ConsoleSettings(users, RandomNumberGenerator.GetBytes(32))
        {
            AllowsRemote = arguments.GetValue(command.AllowsRemote),
            AllowsAnonymousRead = allowsAnonymousRead,
            PathPrefix = new PathPrefix(prefix),
        };
        var server =
            new RemoteServer(users, ConnectionOptions.Queries(arguments), arguments.GetValue(ConnectionListOption.AdminPort));
        await using (var console = new ConsoleApplication(server, settings, app.Services.GetRequiredService<ILoggerFactory>()))
        {
            app.Run(console.HandleAsync);
            try
            {
                await app.StartAsync(scope.CancellationToken);
            }
            catch (Exception exception) when (exception is IOException or SocketException)
            {
                throw new ToolException(
                    ExitCode.Failure, $"cannot listen on {endPoint}: {exception.GetBaseException().Message}; see --http-port");
            }
            Console.WriteLine($"The console for {options.ConnectionString} is at {app.Urls.First()}{prefix}/");
            Console.WriteLine($"To use the identities of this command, log in as {RemoteUsers.OperatorName}: {password}");
            var reading = new BackgroundTask(UsersFileReloader.TaskName, TimeProvider.System);
            var running = fileUsers.Reloader?.RunAsync(reading, app.Logger, TimeProvider.System, scope.CancellationToken)
                ?? Task.Delay(Timeout.Infinite, scope.CancellationToken);
            await running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
        await app.StopAsync(s_stopTimeout);
    }

    private static ConsoleUsers ReadUsers(string? file)
    {
        try
        {
            return new ConsoleUsers(file);
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException or FormatException)
        {
            throw new ToolException(ExitCode.Usage, $"cannot read --users-file {file}: {exception.Message}");
        }
    }
}
