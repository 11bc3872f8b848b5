using System.Diagnostics.Metrics;
using Coordination.Engine.Quotas;
using Coordination.Engine.Validation;
using Coordination.Grains.Setup;
using Coordination.Hosting.Diagnosing;
using Coordination.Hosting.Modes;
using Coordination.Server.Backups;
using Coordination.Server.Checkpoints;
using Coordination.Server.Cluster;
using Coordination.Server.Memory;
using Coordination.Server.Sessions;
using Coordination.Server.Sweeping;
using Coordination.Server.Writing;
using Coordination.Storage.Backups;
using Coordination.Storage.Backups.Changes;
using Coordination.ZooKeeperFrontend;
using Coordination.ZooKeeperFrontend.Authentication;
using Coordination.ZooKeeperFrontend.Tls;

namespace Coordination.Hosting.Options;

/// <summary>Passes the options to the libraries, which do not know their names.</summary>
internal static class ServiceSettings
{
    /// <exception cref="OptionException">The audit file is not writable.</exception>
    public static IServiceCollection AddSettings(
        this IServiceCollection services, SiloOptions options, SiloMode mode, LoadedState state)
    {
        AddForServer(services, options, mode, state);
        AddForFrontend(services, options);
        return services.AddSingleton(new GrainOptions
        {
            EnforcedSchemes = options.EnforcedAuthSchemes,
            MaxRequestLength = options.JuteMaxBuffer,
            IsLogGrainEnabled = options[KnownOptions.LogGrain],
        });
    }

    private static void AddForServer(IServiceCollection services, SiloOptions options, SiloMode mode, LoadedState state)
    {
        services.AddSingleton(options.DigestAlgorithm);
        services.AddSingleton(new SiloLease(options[KnownOptions.SiloLease]));
        services.AddSingleton(new SessionLimits(options[KnownOptions.MinSessionTimeout], options[KnownOptions.MaxSessionTimeout]));
        services.AddSingleton(options.Memory);
        services.AddSingleton(new CheckpointOptions { LogRetention = options[KnownOptions.LogRetention] });
        services.AddSingleton(
            new TicketSigner(state.Store.TicketKey) { UsesZooKeeperPasswords = options[KnownOptions.ZooKeeperPasswords] });
        bool takesTurns = state.Store.Log is { IsShared: true, LeaderLink: null } && !mode.UsesLogGrain;
        int maxLevel = takesTurns ? options.FirstFormatLevel : options[KnownOptions.FormatLevel];
        services.AddSingleton(provider => ActivatorUtilities.CreateInstance<FormatLevelKeeper>(provider, maxLevel));
        services.AddSingleton(provider => new CommitMetrics(provider.GetRequiredService<IMeterFactory>())
        {
            SlowFlushThreshold = options[KnownOptions.FsyncWarningThreshold],
        });
        services.AddSingleton(new SweepOptions
        {
            Interval = options[KnownOptions.ContainerCheckInterval],
            MaxPerMinute = options[KnownOptions.ContainerMaxPerMinute],
            MaxNeverUsed = options[KnownOptions.ContainerMaxNeverUsed],
        });
        services.AddSingleton(provider =>
        {
            var quotas = new QuotaSettings
            {
                AreEnforced = options[KnownOptions.EnforceQuota],
                Listener = provider.GetRequiredService<QuotaLog>(),
            };
            var validator = new WriteValidator(state.Replica.State, state.Replica.Identity, quotas)
            {
                IsTimeToLiveEnabled = options[KnownOptions.ExtendedTypesEnabled],
                BeginsEpoch = mode.BeginsEpoch,
                MinEpochMilliseconds = (long)mode.MinEpochLength.TotalMilliseconds,
                ReserveBytes = provider.GetRequiredService<MemoryLimits>().Reserve,
            };
            return new WritePipeline(
                state.Replica, TimeProvider.System, validator, options[KnownOptions.GlobalOutstandingLimit],
                provider.GetRequiredService<ILogger<WritePipeline>>(), options.Memory);
        });
        if (options[KnownOptions.BackupDir] is { } backups)
            AddBackups(services, options, BackupFolder.Of(backups, options.Cluster, state.Store));
    }

    private static void AddBackups(IServiceCollection services, SiloOptions options, BackupFolder folder)
    {
        string? program = options[KnownOptions.BackupProgram];
        var schedule = new BackupSchedule(
            options[KnownOptions.BackupInterval], options[KnownOptions.BackupKeep], options[KnownOptions.BackupChanges],
            HasProgram: program is not null);
        services.AddSingleton(folder).AddSingleton(schedule).AddSingleton<ScheduledBackups>();
        if (schedule.ChangeInterval is { } interval)
        {
            services.AddSingleton(new ChangeFolder(folder, schedule.HasProgram));
            services.AddSingleton<UnsavedRows>().AddChecks<BackupChecks>();
            services.AddSingleton<ChangeRecorder>().AddSingleton<ContinuousBackup>().AddSingleton(provider =>
            {
                var checkpointer = provider.GetRequiredService<Checkpointer>();
                return new ChangeOptions(interval, schedule.Kept, () => checkpointer.Retention);
            });
        }
        if (program is not null)
        {
            services.AddSingleton<BackupCopies>().AddSingleton(provider => ActivatorUtilities.CreateInstance<BackupProgram>(
                provider, Path.GetFullPath(program), options[KnownOptions.BackupProgramTimeout]));
        }
    }

    private static void AddForFrontend(IServiceCollection services, SiloOptions options)
    {
        services.AddSingleton(provider => new FrontendOptions
        {
            MaxFrameLength = options.JuteMaxBuffer,
            MaxConnectionsPerAddress = options[KnownOptions.MaxClientConnections],
            MaxConnections = options[KnownOptions.MaxConnections],
            ConnectTimeout = options[KnownOptions.ConnectTimeout],
            AcceptsReadOnlySessions = options[KnownOptions.ReadOnlyMode],
            // In a cluster, a silo with "false" can still receive the error from the silo that writes.
            AllClientsKnowQuotaError =
                KnownOptions.EnforceQuota.Text(options.Values) is not null && options[KnownOptions.EnforceQuota],
            MaxWritesInFlight = Math.Min(1000, options[KnownOptions.GlobalOutstandingLimit]),
            ConnectionTokens = options[KnownOptions.ConnectionThrottleTokens],
            ConnectionFillTime = options[KnownOptions.ConnectionThrottleFillTime],
            ConnectionFillCount = options[KnownOptions.ConnectionThrottleFillCount],
            LargeRequestThreshold = options[KnownOptions.LargeRequestThreshold],
            MaxLargeRequestBytes = options[KnownOptions.LargeRequestMaxBytes],
            FourLetterWords = options[KnownOptions.FourLetterWords],
            AllFourLetterWords = options[KnownOptions.FourLetterWords].Contains("*"),
            Authentication = new AuthenticationOptions
            {
                DigestAlgorithm = options.DigestAlgorithm,
                SuperDigest = options.SuperDigest,
                LocalSuperuser = provider.GetRequiredService<LocalSuperuser>().Digest,
                SkipsAcls = options[KnownOptions.SkipAcl],
                ExistsChecksAcl = options[KnownOptions.ExistsChecksAcl],
                EnforcedSchemes = options.EnforcedAuthSchemes,
                SaslUsers = options.Sasl.Users,
                IgnoresPasswords = options.Sasl.IgnoresPasswords,
                Kerberos = options.Sasl.Kerberos,
                AllowsFailedSasl = options[KnownOptions.AllowSaslFailedClients],
                SaslRights = SecurityOptionsReader.SaslRights(options),
            },
            Configuration = () => provider.GetRequiredService<ConfigurationReport>().LinesAsync(),
            DataSize = async () =>
            {
                var figures = await provider.GetRequiredService<StoreMonitor>().MeasureAsync();
                return (figures.DataBytes, figures.LogBytes);
            },
        });
        if (options[KnownOptions.AuditEnable])
            services.AddAuditLog(options);
        if (options.Tls is not null)
        {
            services.AddSingleton(options.Tls).AddSingleton<TlsFiles>();
            services.AddSingleton<TlsConnections>().AddSingleton<UnifiedConnections>();
        }
    }
}
