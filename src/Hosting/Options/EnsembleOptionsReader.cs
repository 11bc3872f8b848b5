using Coordination.Engine.Log;
using Coordination.Ensemble;
using Coordination.Ensemble.Servers;
using Coordination.Ensemble.Transport;
using Coordination.Storage;
using Coordination.Storage.Folders;

namespace Coordination.Hosting.Options;

/// <summary>Reads the options of an ensemble's server.</summary>
internal static class EnsembleOptionsReader
{
    private const int MaxSecretBytes = 64 << 10;
    private const int MinVotersForImplicitFounding = 3;

    /// <exception cref="OptionException">A value is invalid, or two options contradict each other.</exception>
    public static EnsembleOptions Read(SiloOptions options)
    {
        var values = options.Values;
        if (options[KnownOptions.Database] is not null)
            throw new OptionException("--ensemble and --database cannot be used together");
        if (options[KnownOptions.FormatLevel] < LogFormat.EnsembleLevel)
            throw new OptionException($"--ensemble needs --format-level {LogFormat.EnsembleLevel} or higher");
        var servers = ReadServers(options);
        string text = KnownOptions.ServerId.Text(values)
            ?? throw new OptionException("--ensemble needs --server-id, the number of this server in the list");
        int id = int.TryParse(text, out int number) ? number : throw KnownOptions.ServerId.Invalid(text, "an id in --ensemble");
        var self = servers.FirstOrDefault(server => server.Id == id)
            ?? throw new OptionException(
                $"--server-id is {id}, but --ensemble lists {string.Join(", ", servers.Select(static server => server.Id))}");
        if (options.PeerType == SiloRole.Observer && self.Role != SiloRole.Observer)
            throw new OptionException($"--peer-type is observer, so server {id} must end with :observer in --ensemble");
        if (servers.All(static server => server.Role == SiloRole.Observer))
            throw new OptionException("--ensemble lists only observers, but needs a participant");
        string? secretFile = KnownOptions.EnsembleSecretFile.Text(values);
        if (secretFile is null && options.SiloTls is null
            && servers.FirstOrDefault(static server => !server.IsLoopback) is { } remote)
        {
            throw new OptionException(
                $"server {remote.Id} is at {remote.Host}, so the servers must authenticate each other. "
                + "Set --ensemble-secret-file to a file with the same secret on each, or use --silo-tls");
        }
        return new EnsembleOptions(self, servers)
        {
            Cluster = options.Cluster,
            ElectionTimeout = options[KnownOptions.ElectionTimeout],
            DiskTimeout = options[KnownOptions.DiskTimeout],
            Priority = options[KnownOptions.LeaderPriority],
            Tls = secretFile is null || options.SiloTls is not null ? null : new SecretTls(ReadSecret(secretFile)),
            LastEpoch = Engine.Zxid.EpochOf(options.FirstZxid),
            FormatLevel = options[KnownOptions.FormatLevel],
            NoFounding = options[KnownOptions.NoFounding],
            NoEmptyFounding = !AllowsEmptyFounding(options, servers),
            AutoReplace = options[KnownOptions.AutoReplace],
            IgnoresSuccessor = options[KnownOptions.IgnoreSuccessor],
            VerifyRate = options[KnownOptions.VerifyRate],
        };
    }

    /// <exception cref="OptionException">The list is invalid.</exception>
    public static IReadOnlyList<EnsembleServer> ReadServers(SiloOptions options)
    {
        try
        {
            return ServerList.Parse(options[KnownOptions.Ensemble]!);
        }
        catch (FormatException failure)
        {
            throw new OptionException($"--ensemble: {failure.Message}");
        }
    }

    // Servers that have lost their folders cannot know that they were members. On one machine, they are a trial. The servers of a
    // zoo.cfg follow ZooKeeper, which starts with empty folders.
    private static bool AllowsEmptyFounding(SiloOptions options, IReadOnlyList<EnsembleServer> servers)
    {
        if (KnownOptions.NoFounding.Text(options.Values) is not null || new FoundingFile(options.DataDir).Exists)
            return true;
        int voters = servers.Count(static server => server.Role == SiloRole.Participant);
        if (options.HasServersOfZooCfg)
            return servers.Count == 1 || voters >= MinVotersForImplicitFounding;
        return voters >= MinVotersForImplicitFounding && servers.All(static server => server.IsLoopback);
    }

    // Copies of the file can differ in their encoding, their line ends and the white space around the secret.
    private static string ReadSecret(string path)
    {
        try
        {
            // Opened, because FileInfo has the length of a symbolic link.
            using (var file = File.OpenRead(path))
            {
                if (file.CanSeek && file.Length > MaxSecretBytes)
                    throw new FormatException($"it has more than {MaxSecretBytes} bytes");
            }
            string secret = string.Join('\n', TextFile.Read(path).Split(
                ['\r', '\n'], StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries));
            return secret.Contains(TextFile.Undecodable) ? throw new FormatException($"it contains {TextFile.SaveAsUtf8}")
                : secret.Length < SecretTls.MinSecretLength
                    ? throw new FormatException($"the secret needs at least {SecretTls.MinSecretLength} characters")
                : secret;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or FormatException)
        {
            throw new OptionException($"cannot use --ensemble-secret-file {path}: {failure.Message}");
        }
    }
}
