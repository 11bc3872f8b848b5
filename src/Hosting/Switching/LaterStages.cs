using System.Net;
using Coordination.Engine;
using Coordination.Engine.Log;
using Coordination.Ensemble.Servers;
using Coordination.Ensemble.Switching;
using Coordination.Hosting.Options;
using Coordination.Hosting.Ports;
using Coordination.Migration.Switching;
using Coordination.Server.Backups;
using Coordination.ZooKeeperFrontend.Tls;

namespace Coordination.Hosting.Switching;

/// <summary>Finds what the stages of the start after the import would reject, while starting ZooKeeper again is still the whole
/// rollback. It writes nothing, and listens on no port, so a <see cref="Rehearsal"/> can use it, too.</summary>
internal static class LaterStages
{
    /// <exception cref="OptionException">The silo must not start.</exception>
    /// <exception cref="InvalidDataException">A certificate cannot be read.</exception>
    public static void Check(SiloOptions options, SwitchPlan plan)
    {
        ExpectImport(options, plan);
        ExpectPorts(options, options[KnownOptions.Ensemble] is null ? null : FindSelf(options));
        ExpectAuditFile(options);
        // A pipe can be read only once.
        foreach (var tls in ((TlsOptions?[])[options.Tls, options.Console.Tls, options.SiloTls]).OfType<TlsOptions>())
        {
            if (tls.Files.All(SecurePort.IsRegularFile))
                TlsFiles.Read(tls);
        }
    }

    /// <exception cref="OptionException">An option contradicts the data that the import is going to write.</exception>
    public static void ExpectImport(SiloOptions options, SwitchPlan plan)
    {
        if (plan.Start != SwitchStart.TakePart)
            return;
        if (options[KnownOptions.FormatLevel] is < LogFormat.InitialLevel and var level)
        {
            throw new OptionException(
                $"an import has format level {LogFormat.InitialLevel}, which is above --format-level {level}");
        }
        // A new ensemble skips to that zxid.
        if (options[KnownOptions.Ensemble] is not null)
            return;
        int last = Zxid.EpochOf(Math.Max(plan.Zxid, plan.State.Zxid));
        if (Zxid.FirstOf(NewLog.EpochAfterZooKeeper(last, DateTimeOffset.UtcNow)) is var first && first < options.FirstZxid)
            throw new OptionException($"--first-zxid needs a new server, but the import begins at zxid 0x{first:x}. Remove it");
    }

    /// <inheritdoc cref="ListenEndpoints.ExpectConsistent" path="/exception"/>
    public static void ExpectPorts(SiloOptions options, EnsembleServer? self) => ListenEndpoints.ExpectConsistent(
        options, self is null ? null : new IPEndPoint(QuorumPort.AddressOf(options, self), self.Port));

    /// <exception cref="OptionException">The silo could not write the audit file.</exception>
    public static void ExpectAuditFile(SiloOptions options)
    {
        if (options[KnownOptions.AuditFile] is not { } path)
            return;
        string file = Path.GetFullPath(path);
        string folder = Path.GetDirectoryName(file) ?? file;
        // The silo creates its data folder, and the parents of that.
        bool isCreated = !Directory.Exists(folder)
            && !Path.GetRelativePath(folder, options.DataDir).StartsWith("..", StringComparison.Ordinal);
        if (!isCreated && FolderAccess.FindFileError(file) is { } error)
            throw Auditing.Unwritable(path, error);
    }

    // The start rejects an id that is not listed before it locks anything.
    private static EnsembleServer? FindSelf(SiloOptions options) => int.TryParse(options[KnownOptions.ServerId], out int id)
        ? EnsembleOptionsReader.ReadServers(options).FirstOrDefault(server => server.Id == id)
        : null;
}
