namespace Coordination.Hosting.Options;

/// <summary>The options whose defaults can do harm if a setting for them is lost by mistake.</summary>
internal static class EssentialOptions
{
    private static readonly Option[] s_ofData =
    [
        KnownOptions.DataDir, KnownOptions.Database, KnownOptions.Cluster, KnownOptions.Ensemble, KnownOptions.ServerId,
        KnownOptions.PeerType, KnownOptions.ZooCfg, KnownOptions.ReplaceZooKeeper, KnownOptions.FirstZxid, KnownOptions.BackupDir,
        KnownOptions.BackupProgram,
    ];

    private static readonly string[] s_protectiveWords = ["auth", "kerberos", "sasl", "secret", "secure", "super", "tls", "users"];

    /// <summary>Whether an option chooses the mode, the data or a login.</summary>
    public static bool Contains(string option) => IsProtective(option) || Array.Exists(s_ofData, known => known.Name == option);

    /// <summary>Whether an option sets up logins or TLS.</summary>
    public static bool IsProtective(string option) =>
        option == KnownOptions.ConsoleReadOnly.Name || option.Split('-').Intersect(s_protectiveWords).Any();
}
