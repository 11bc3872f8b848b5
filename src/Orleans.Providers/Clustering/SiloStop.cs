using Coordination.Client;
using Coordination.Hooks;
using Coordination.Providers.Hosting;
using Coordination.Providers.Records;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans;
using Orleans.Configuration;
using Orleans.Runtime;

namespace Coordination.Providers.Clustering;

/// <summary>Makes the stop of a silo abrupt once the client of its membership table is closed, as an embedded server without a
/// majority does. Orleans would retry its last writes, and wait for dead silos, for minutes.</summary>
internal sealed class SiloStop(
    IHostedService silo, ISiloLifecycle lifecycle, ICoordinationClient client, ClusterMembershipOptions membership) : IHostedService
{
    // Orleans writes the status Dead in the next lower stage, and waits a minute for that, whatever the token says. It reads the
    // limit of its attempts only before the first, and the majority can be lost later: the other copies may stop at the same time.
    private const int BeforeLastWrite = ServiceLifecycleStage.RuntimeInitialize + 2;

    private static readonly TimeSpan _attemptsOfLastWrite = TimeSpan.FromSeconds(3);

    /// <summary>Wraps Orleans' hosted service. Only its token can shorten a stop.</summary>
    public static void Install(IServiceCollection services)
    {
        for (int i = 0; i < services.Count; i++)
        {
            if (services[i] is not { ImplementationType: { FullName: "Orleans.Hosting.SiloHostedService" } type })
                continue;
            services[i] = ServiceDescriptor.Singleton<IHostedService, SiloStop>(provider => new SiloStop(
                (IHostedService)ActivatorUtilities.CreateInstance(provider, type), provider.GetRequiredService<ISiloLifecycle>(),
                provider.GetRequiredService<RecordStores>().Open<CoordinationClusteringOptions>().Client,
                provider.GetRequiredService<IOptions<ClusterMembershipOptions>>().Value));
        }
        // An earlier call may have wrapped it.
        if (!services.Any(static service => service.ImplementationFactory is Func<IServiceProvider, SiloStop>))
            services.TryAddEnumerable(ServiceDescriptor.Singleton<IHostedService, NotInstalled>());
    }

    public Task StartAsync(CancellationToken cancellationToken)
    {
        lifecycle.Subscribe(nameof(SiloStop), BeforeLastWrite, static _ => Task.CompletedTask, _ =>
        {
            LimitAttempts(_attemptsOfLastWrite);
            return Task.CompletedTask;
        });
        return silo.StartAsync(cancellationToken);
    }

    public async Task StopAsync(CancellationToken cancellationToken)
    {
        using CancellationTokenSource abrupt = new(), stopped = new();
        // Orleans waits for one to three seconds between two attempts, so this allows one.
        using var timeout = cancellationToken.Register(() => Hurry(TimeSpan.FromSeconds(1)));
        var stopping = silo.StopAsync(abrupt.Token);
        if (await Task.WhenAny(stopping, WaitForCloseAsync(stopped.Token)).ConfigureAwait(false) != stopping)
            Hurry(TimeSpan.FromTicks(1));
        await stopped.CancelAsync().ConfigureAwait(false);
        await stopping.ConfigureAwait(false);

        // Even an abrupt stop changes the silo's status twice.
        void Hurry(TimeSpan attempts)
        {
            LimitAttempts(attempts);
            abrupt.Cancel();
        }
    }

    // Only this option limits the attempts to write a status, and zero means no limit.
    private void LimitAttempts(TimeSpan attempts)
    {
        if (attempts < membership.MaxJoinAttemptTime || membership.MaxJoinAttemptTime <= TimeSpan.Zero)
            membership.MaxJoinAttemptTime = attempts;
    }

    private async Task WaitForCloseAsync(CancellationToken cancellationToken)
    {
        await foreach (var change in client.ReadStatesAsync(cancellationToken).ConfigureAwait(false))
        {
            if (change.State == SessionState.Closed)
                return;
        }
    }

    /// <summary>Only a stop without servers needs the hook, so its absence must not prevent an update of Orleans.</summary>
    private sealed class NotInstalled(ILogger<CoordinationMembershipTable> logger) : IHostedService
    {
        public Task StartAsync(CancellationToken cancellationToken)
        {
            const string Finding = "SiloHostedService is not registered, so a stop can take minutes if no server responds";
            ProviderServices.LogWarning(logger, OrleansHook.Describe(nameof(SiloStop), Finding));
            return Task.CompletedTask;
        }

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
