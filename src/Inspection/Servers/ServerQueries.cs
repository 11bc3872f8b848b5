using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Text;
using Coordination.Client;
using Coordination.Client.Connecting;

namespace Coordination.Inspection.Servers;

/// <summary>The answer of a server to a four-letter word or an admin command.</summary>
/// <param name="Server">The server.</param>
/// <param name="Text">The answer; null if there is none.</param>
/// <param name="Problem">Why there is none, for the user.</param>
/// <param name="IsReached">Whether the server has answered anything.</param>
internal sealed record ServerAnswer(ServerAddress Server, string? Text, string Problem = "", bool IsReached = true)
{
    /// <summary>Whether the server runs, but says that it serves no clients.</summary>
    public bool IsWaiting { get; init; }

    /// <summary>The status with which an admin command has failed; null if there is none.</summary>
    public HttpStatusCode? HttpError { get; init; }
}

/// <summary>Asks single servers about themselves, by the four-letter words that they permit or by their admin servers.</summary>
internal sealed class ServerQueries(CoordinationClientOptions options, IReadOnlyList<ServerAddress> servers)
{
    public bool UsesTls => options.Tls is not null;

    /// <summary>Returns the servers to which the names lead now.</summary>
    public Task<IReadOnlyList<ServerAddress>> FindServersAsync(CancellationToken cancellationToken) =>
        ServerExpansion.ExpandAsync(servers, options, cancellationToken);

    /// <summary>Returns queries with the same options for other servers.</summary>
    public ServerQueries For(IReadOnlyList<ServerAddress> others) => new(options, others);

    /// <summary>Sends a four-letter word.</summary>
    public Task<ServerAnswer> AskAsync(ServerAddress server, string word, CancellationToken cancellationToken) =>
        AskAsync(server, async limit =>
        {
            string text = await SendAsync(server, word, limit);
            return text switch
            {
                "" => new ServerAnswer(server, null, $"{server} has closed the connection without an answer to '{word}'"),
                _ when text.Contains("not in the whitelist", StringComparison.Ordinal) => new ServerAnswer(
                    server, null, $"{server} does not permit the four-letter word '{word}' (4lw.commands.whitelist, or --four-letter-words of our silos)"),
                _ => AnswerOf(server, text),
            };
        }, cancellationToken);

    /// <summary>Sends a command to the admin server, which answers in JSON.</summary>
    public Task<ServerAnswer> AskAdminAsync(ServerAddress server, int port, string command, CancellationToken cancellationToken) =>
        AskAsync(server, async limit =>
        {
            // Servers are asked directly, as by all other connections of this program.
            using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false, AllowAutoRedirect = false });
            var address = new UriBuilder(Uri.UriSchemeHttp, server.OwnHost, port, $"/commands/{command}").Uri;
            return AnswerOf(server, await http.GetStringAsync(address, limit));
        }, cancellationToken);

    private static ServerAnswer AnswerOf(ServerAddress server, string text) =>
        text.Contains("not currently serving requests", StringComparison.Ordinal)
            ? new ServerAnswer(server, null, $"{server} does not serve clients at the moment") { IsWaiting = true }
            : new ServerAnswer(server, text);

    private async Task<ServerAnswer> AskAsync(
        ServerAddress server, Func<CancellationToken, Task<ServerAnswer>> ask, CancellationToken cancellationToken)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        limit.CancelAfter(options.ConnectTimeout);
        try
        {
            return await ask(limit.Token);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            return Unreached($"no answer within {options.ConnectTimeout.TotalSeconds:0.###} s");
        }
        catch (Exception exception)
            when (exception is SocketException or IOException or AuthenticationException or HttpRequestException)
        {
            return Unreached(exception.Message) with { HttpError = (exception as HttpRequestException)?.StatusCode };
        }

        ServerAnswer Unreached(string reason) => new(server, null, $"{server} does not answer: {reason}", IsReached: false);
    }

    private async Task<string> SendAsync(ServerAddress server, string word, CancellationToken cancellationToken)
    {
        using var connection = new TcpClient();
        await connection.ConnectAsync(server.OwnHost, server.Port, cancellationToken);
        await using Stream stream = options.Tls is null ? connection.GetStream() : new SslStream(connection.GetStream());
        if (options.Tls is { } tls)
            await ((SslStream)stream).AuthenticateAsClientAsync(TcpDialer.WithTarget(tls, server.Host), cancellationToken);
        await stream.WriteAsync(Encoding.ASCII.GetBytes(word), cancellationToken);
        using var reader = new StreamReader(stream, Encoding.UTF8);
        return await reader.ReadToEndAsync(cancellationToken);
    }
}
