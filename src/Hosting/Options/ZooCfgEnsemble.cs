using Coordination.Migration.Checking;
using Coordination.Migration.Files;
using Coordination.Storage.Backups;
using Coordination.Storage.Folders;

namespace Coordination.Hosting.Options;

/// <summary>Decides whether the <c>server.N</c> lines of a zoo.cfg are an ensemble.</summary>
internal static class ZooCfgEnsemble
{
    /// <summary>Makes the lines the ensemble, unless the silo has a database or has taken over alone.</summary>
    /// <remarks>It reports the reason if the silo is standalone although ZooKeeper would not be.</remarks>
    /// <exception cref="OptionException">The silo must not start.</exception>
    public static SiloOptions Apply(ZooCfg file, SiloOptions options, Action<Finding> report)
    {
        if (KnownOptions.IsCluster(options.Values) || new FollowerFile(options.DataDir).HasTakenOver)
            return ReadAgain(file, options);
        if (file.ServerCount > 1)
            return WithServers(file, options);
        return file.IsEnsembleOfOne ? ApplySingleLine(file, options, report) : ReadAgain(file, options);
    }

    /// <summary>Removes the file's <c>peerType</c>. As in ZooKeeper, the list decides. Silos with a database have none.</summary>
    public static void IgnorePeerType(IConfiguration values)
    {
        if (KnownOptions.Database.Text(values) is null)
            values[KnownOptions.PeerType.Name] = null;
    }

    private static SiloOptions ApplySingleLine(ZooCfg file, SiloOptions options, Action<Finding> report)
    {
        if (new FoundingFile(options.DataDir).IsFolderOfEnsemble())
            return WithSingleServer(file, options);
        if (DataFolder.HasData(options.DataDir) && !FolderRestore.IsInterrupted(options.DataDir))
            return Standalone($"{options.DataDir} has the data of a standalone silo. To found an ensemble with it, set --ensemble");
        // A mistake must not leave such an operator with a standalone folder.
        bool asksForEnsemble = (options[KnownOptions.EnsembleSecretFile] ?? options[KnownOptions.ServerId]) is not null
            || options[KnownOptions.NoFounding];
        try
        {
            return WithSingleServer(file, options) with { FoundsAlone = !options[KnownOptions.NoFounding] };
        }
        catch (OptionException failure) when (!asksForEnsemble)
        {
            options.Values[KnownOptions.Ensemble.Name] = null;
            options.Values[KnownOptions.ServerId.Name] = null;
            return Standalone(failure.Message);
        }

        SiloOptions Standalone(string reason)
        {
            report(new Finding("standaloneEnabled", $"the silo starts standalone, without reconfig: {reason}"));
            return ReadAgain(file, options);
        }
    }

    private static SiloOptions WithSingleServer(ZooCfg file, SiloOptions options)
    {
        options = WithServers(file, options);
        // The settings for the quorum count only now.
        ProtectiveSettings.ExpectApplied(file, options.Values, isFollower: false);
        EnsembleOptionsReader.Read(options);
        return options;
    }

    private static SiloOptions WithServers(ZooCfg file, SiloOptions options)
    {
        options.Values[KnownOptions.Ensemble.Name] = string.Join(',', file.ServerLines);
        return ReadAgain(file, options) with { HasServersOfZooCfg = true };
    }

    private static SiloOptions ReadAgain(ZooCfg file, SiloOptions options)
    {
        var values = options.Values;
        if (KnownOptions.Ensemble.Text(values) is not null && KnownOptions.ServerId.Text(values) is null)
        {
            string servers = file.ServerCount == 1 ? "a server" : $"{file.ServerCount} servers";
            if (file.MyId is not { Length: > 0 } id)
                throw new OptionException($"{file.Path} lists {servers}, but its dataDir has no myid. Set --server-id");
            if (!long.TryParse(id, out _))
                throw new OptionException($"{Path.Join(file.DataDir, "myid")} must begin with the number of this server");
            values[KnownOptions.ServerId.Name] = id;
        }
        options = SiloOptionsReader.Read(values) with { DataDir = options.DataDir };
        SiloOptionsReader.CheckClusterOptions(options);
        return options;
    }
}
