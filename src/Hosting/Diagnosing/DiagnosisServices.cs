using Coordination.Hosting.Modes;
using Coordination.Hosting.Monitoring;
using Coordination.Hosting.Options;
using Coordination.Hosting.Switching;
using Coordination.Migration.Switching;
using Coordination.Storage;
using Coordination.ZooKeeperFrontend.FourLetterWords;

namespace Coordination.Hosting.Diagnosing;

internal static class DiagnosisServices
{
    public static IServiceCollection AddDiagnosis(
        this IServiceCollection services, SiloMode mode, SiloOptions options, IDataStore store)
    {
        services.AddSingleton(new DiagnosisLimits(
            options[KnownOptions.SlowDiskThreshold], options[KnownOptions.SlowLinkThreshold],
            TimeSpan.FromDays(options[KnownOptions.CertificateWarningDays])));
        services.AddSingleton(mode.Samples).AddSingleton<Sampler>().AddSingleton<SlowLinks>().AddSingleton<SamplingTask>();
        services.AddChecks<ServingChecks>().AddChecks<SpeedChecks>().AddChecks<MembershipChecks>().AddChecks<TaskChecks>();
        services.AddChecks<CertificateChecks>().AddChecks<DiskChecks>().AddChecks<SharingChecks>();
        services.AddChecks<QueueMonitor>()
            .AddSingleton<IMetricSource>(static provider => provider.GetRequiredService<QueueMonitor>());
        services.AddSingleton<SiloDiagnosis>().AddSingleton<SiloHealth>().AddSingleton<HangLog>();
        services.AddSingleton<IMetricSource, SiloMetrics>().AddSingleton<IMetricSource, DiagnosisMetrics>();
        services.AddSingleton<IMetricSource, CommitHistograms>();
        services.AddChecks<JobMonitor>()
            .AddSingleton<IMetricSource>(static provider => provider.GetRequiredService<JobMonitor>());
        services.AddChecks<CounterMonitor>().AddSingleton<TreeMonitor>();
        if (store.ListFiles().Any())
        {
            services.AddSingleton(provider => ActivatorUtilities.CreateInstance<DeletedFileMonitor>(provider, store))
                .AddSingleton<IChecks>(static provider => provider.GetRequiredService<DeletedFileMonitor>());
        }
        if (mode.Setup.ZooCfg?.File is { DataDir: { } folder } file
            && new ZooKeeperLock(folder, file.DataLogDir) is { IsRecorded: true } replaced)
        {
            services.AddSingleton(replaced).AddChecks<LockMonitor>();
        }
        return services.AddSingleton<IDiagnosisReport>(static provider => provider.GetRequiredService<SiloDiagnosis>());
    }

    public static IServiceCollection AddChecks<T>(this IServiceCollection services)
        where T : class, IChecks =>
        services.AddSingleton<T>().AddSingleton<IChecks>(static provider => provider.GetRequiredService<T>());
}
