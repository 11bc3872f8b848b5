using Coordination.Hosting.Options;
using Coordination.Server;
using Coordination.Server.Writing;
using Coordination.ZooKeeperFrontend.Auditing;

namespace Coordination.Hosting;

/// <summary>Configures the audit log: a file, or the category <c>audit</c> of the log.</summary>
internal static partial class Auditing
{
    private const string Category = "audit";

    /// <exception cref="OptionException">The audit file is not writable.</exception>
    public static void AddAuditLog(this IServiceCollection services, SiloOptions options)
    {
        if (options[KnownOptions.AuditFile] is { } path)
        {
            string fullPath = Check(path);
            services.AddSingleton(provider => ActivatorUtilities.CreateInstance<AuditFile>(provider, fullPath));
            services.AddAuditLog(static provider => provider.GetRequiredService<AuditFile>().Write);
            return;
        }
        services.AddAuditLog(static provider =>
        {
            var logger = provider.GetRequiredService<ILoggerFactory>().CreateLogger(Category);
            return lines =>
            {
                foreach (string line in lines)
                    LogLine(logger, line);
            };
        });
    }

    public static OptionException Unwritable(string path, string reason) => new($"cannot write to --audit-file {path}: {reason}");

    private static void AddAuditLog(
        this IServiceCollection services, Func<IServiceProvider, Action<IReadOnlyList<string>>> target)
    {
        services.AddSingleton(provider =>
        {
            var log = new AuditLog(target(provider));
            provider.GetRequiredService<Replica>().RowApplied += log.Take;
            return log;
        });
        services.AddSingleton<IWriteAudit>(static provider => provider.GetRequiredService<AuditLog>());
    }

    private static string Check(string path)
    {
        try
        {
            AuditFile.Check(path);
            return Path.GetFullPath(path);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw Unwritable(path, e.Message);
        }
    }

    [LoggerMessage(Level = LogLevel.Information, Message = "{Line}")]
    private static partial void LogLine(ILogger logger, string line);
}
