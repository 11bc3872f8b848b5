using Coordination.Client;
using Coordination.Inspection.Servers;
using Coordination.Migration.Files;
using Coordination.Migration.Switching;
using Coordination.Protocol;
using Coordination.Tool.Connecting;

namespace Coordination.Tool.Commands.Migrating;

/// <summary>What a running ZooKeeper server really does, wherever its settings come from.</summary>
internal sealed class ObservedServer
{
    private const string Config = "/zookeeper/config";

    // The other words reset statistics, or list all sessions, watches or files.
    private static readonly string[] s_cheapWords = ["ruok", "isro", "conf", "envi", "mntr", "stat", "wchs"];

    private ObservedServer(ServerAddress address, string mode, bool usesTls) => (Address, Mode, UsesTls) = (address, mode, usesTls);

    public ServerAddress Address { get; }

    /// <inheritdoc cref="ServerStatus.Role"/>
    public string Mode { get; }

    public bool UsesTls { get; }

    /// <summary>The words that it answers, of those that are cheap.</summary>
    public List<string> Words { get; } = [];

    /// <summary>The lines of <c>conf</c>; empty if it does not answer that word.</summary>
    public IReadOnlyDictionary<string, string> Settings { get; private set; } = new Dictionary<string, string>();

    /// <summary>The ids of its voters; empty if it does not report them.</summary>
    public long[] Voters { get; private set; } = [];

    /// <summary>Whether it serves a client without a login; null if no session could be opened.</summary>
    public bool? AcceptsAnyone { get; private set; }

    /// <summary>Sends the words, and opens one session.</summary>
    public static async Task<ObservedServer> ObserveAsync(CommandScope scope, ServerAddress address, string mode)
    {
        var queries = ConnectionOptions.Queries(scope.Arguments);
        var server = new ObservedServer(address, mode, queries.UsesTls);
        foreach (string word in s_cheapWords)
        {
            if ((await queries.AskAsync(address, word, scope.CancellationToken)).Text is not { } text)
                continue;
            server.Words.Add(word);
            if (word == "conf")
                server.ReadConf(text);
        }
        await server.OpenSessionAsync(scope);
        return server;
    }

    private void ReadConf(string text)
    {
        Settings = PropertiesFile.Parse(text);
        Voters = ZooKeeperSurvey.VotersIn(text.Split('\n'));
    }

    // The session is also a transaction, so that a server that has only received a snapshot begins a log.
    private async Task OpenSessionAsync(CommandScope scope)
    {
        var options = ConnectionOptions.Read(scope.Arguments, withRoot: false).For(Address) with
        {
            Credentials = [],
            Sasl = null,
            Kerberos = null,
        };
        try
        {
            await using var client = await CoordinationClient.ConnectAsync(options, scope.CancellationToken);
            AcceptsAnyone = true;
            if (Voters.Length == 0)
                Voters = ZooKeeperSurvey.VotersIn((await client.GetDataAsync(Config, scope.CancellationToken)).Text.Split('\n'));
        }
        catch (CoordinationException failure)
        {
            // Other errors leave the comparison incomplete, which it reports. ZooKeeper 3.4 has no such znode.
            if (failure is AuthenticationFailedException || failure.Code == ErrorCode.SessionClosedRequireSaslAuth)
                AcceptsAnyone = false;
        }
    }
}
