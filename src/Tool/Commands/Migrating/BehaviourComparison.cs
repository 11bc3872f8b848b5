using Coordination.Engine.Security;
using Coordination.Hosting.Options;
using Coordination.Hosting.Switching;
using Coordination.Migration.Checking;
using Coordination.Storage;

namespace Coordination.Tool.Commands.Migrating;

/// <summary>Compares what a running ZooKeeper does with what its silo will do. A difference shows a setting in a place that the
/// silo does not read.</summary>
internal sealed class BehaviourComparison
{
    private const string Cause = "Find the setting in ZooKeeper's command, scripts or variables";

    private readonly ObservedServer _server;
    private readonly Rehearsal _silo;
    private readonly SiloOptions _options;

    public BehaviourComparison(ObservedServer server, Rehearsal silo)
    {
        (_server, _silo, _options) = (server, silo, silo.Options!);
        CompareServers();
        ComparePorts();
        CompareWords();
        CompareLogins();
    }

    public List<Finding> Findings { get; } = [];

    /// <summary>What could not be compared, each with the reason.</summary>
    public List<string> Unknown { get; } = [];

    private void CompareServers()
    {
        long[] voters =
            [.. _silo.Servers.Where(static each => each.Role == SiloRole.Participant).Select(static each => (long)each.Id).Order()];
        string role = _silo.Servers.Count <= 1 ? "serve alone" : _silo.Self?.Role == SiloRole.Observer ? "observe" : "vote";
        bool isAlone = _server.Voters.Length == 1 || (_server.Voters.Length == 0 && _silo.ZooCfg.File.IsEnsembleOfOne);
        bool isEqual = (_server.Mode, role) switch
        {
            ("standalone", "serve alone") or ("observer", "observe") or ("leader" or "follower", "vote") => true,
            ("read-only", _) => true,
            ("leader", "serve alone") => isAlone,
            _ => false,
        };
        if (!isEqual)
            Report("mode", $"is in the mode {_server.Mode}, but the silo would {role}. Give it the same servers");
        else if (role != "serve alone" && _server.Voters.Length == 0)
            Unknown.Add("the voters, because the server reports them neither by 'conf' nor to a client without a login");
        else if (role != "serve alone" && !_server.Voters.SequenceEqual(voters))
            Report("voters", $"has the voters {Join(_server.Voters)}, but the silo would have {Join(voters)}. Correct the list");
        if (_server.Mode != "standalone" && _silo.Self is { } self && Reported("serverId") is { } id && id != self.Id)
            Report("id", $"is server {id}, but the silo would be server {self.Id}. Correct the id, or use --servers");
    }

    private void ComparePorts()
    {
        if (_server.Settings.Count == 0)
        {
            Unknown.Add("the ports, because the server does not answer 'conf'");
            return;
        }
        Compare("clientPort", _options.ClientEndPoint.Port);
        Compare("secureClientPort", _options.SecureClientEndPoint.Port);
        if (_silo.Self is { } self)
            Compare("quorumPort", self.Port);

        // ZooKeeper reports -1 for a port that it does not have. No client misses that one.
        void Compare(string name, int port)
        {
            if (Reported(name) is > 0 and var real && real != port)
                Report(name, $"listens on {real}, but the silo would {(port == 0 ? "not" : $"listen on {port}")}. {Cause}");
        }
    }

    // The silo answers further words only if the operator has added them.
    private void CompareWords()
    {
        var allowed = _options[KnownOptions.FourLetterWords];
        string[] lost = [.. _server.Words.Prepend("srvr").Where(word => !allowed.Overlaps(["*", word]))];
        if (lost.Length > 0)
        {
            Report(
                "four-letter words",
                $"answers {Join(lost)}, but the silo would not. List all words that you use in 4lw.commands.whitelist, or in "
                + $"{KnownOptions.FourLetterWords}");
        }
    }

    private void CompareLogins()
    {
        // Each connection has the identity of its address, and one with TLS can have that of a certificate.
        var schemes = _options.EnforcedAuthSchemes;
        bool accepts = schemes.Count == 0 || schemes.Contains(AuthenticationScheme.Ip);
        if (_server.AcceptsAnyone is null)
            Unknown.Add("the logins, because the server has opened no session");
        else if (_server.UsesTls && schemes.Contains(AuthenticationScheme.X509))
            Unknown.Add("the logins, because a certificate counts as one");
        else if (_server.AcceptsAnyone == false && accepts)
            Report("logins", $"rejects a client without a login, but the silo would accept it. {Cause}, and put it into zoo.cfg");
        else if (_server.AcceptsAnyone == true && !accepts)
            Report("logins", "accepts a client without a login, but the silo would reject it. Make sure that all clients log in");
    }

    private static string Join<T>(IEnumerable<T> items) => string.Join(", ", items);

    private int? Reported(string name) => int.TryParse(_server.Settings.GetValueOrDefault(name), out int number) ? number : null;

    private void Report(string subject, string difference) =>
        Findings.Add(new Finding(subject, $"ZooKeeper at {_server.Address} {difference}"));
}
