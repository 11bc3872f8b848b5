using System.Collections.Concurrent;
using Coordination.Client.Hosting;
using Coordination.Client.Recipes;
using Coordination.Grains;
using Microsoft.Extensions.DependencyInjection;
using Orleans;
using static Coordination.Client.Tests.Hosting.Services.Application;

namespace Coordination.Client.Tests.Hosting.Services;

/// <summary>Hosted services survive the same faults with each transport. The applications run side by side on two silos.</summary>
[Trait("Length", "long")]
[Collection(ExclusiveCollection.Name)]
public sealed class ServiceFaultTests
{
    private const string DirectLeader = "direct leader";

    private readonly ConcurrentQueue<long> _numbers = new();
    private readonly ConcurrentQueue<Exception> _undocumented = new();

    public enum Fault
    {
        EachSiloStops,
        EachSiloIsKilled,
        EachSiloFreezes,
        DatabaseCrashes,
        OutageEndsSessions,
    }

    public static TheoryData<Fault> Faults => [.. Enum.GetValues<Fault>()];

    [Theory]
    [MemberData(nameof(Faults))]
    public async Task Services_continue_with_each_transport(Fault fault)
    {
        await using var cluster = await PostgresCluster.StartAsync(ClusterOptions.LongTimeouts with
        {
            Silos = 2,
            Name = "coordination",
            ForwardsWrites = true,
            Lease = ClusterOptions.Default.Lease,
        });
        await using var overTcp = new Application(Transport.Tcp, string.Join(',', cluster.EndPoints), WorkAsync);
        await using var throughOrleans = new Application(
            Transport.Orleans, string.Join(',', cluster.Gateways), WorkAsync,
            static services => services.AddLeaderElectedService<DirectWriter>());
        Application[] applications = [overTcp, throughOrleans];
        await Task.WhenAll(applications.Select(static application => application.StartAsync()));
        await ExpectWorkAsync(applications);
        var sessions = Array.ConvertAll(applications, static application => application.Client.Session!);

        await CauseAsync(fault, cluster, applications);

        await ExpectWorkAsync(applications);
        Assert.All(sessions, session => Assert.Equal(fault != Fault.OutageEndsSessions, session.End == SessionEnd.None));
        Assert.Empty(_undocumented);
        Assert.Distinct(_numbers.ToArray());
    }

    private static async Task CauseAsync(Fault fault, PostgresCluster cluster, Application[] applications)
    {
        if (fault == Fault.DatabaseCrashes)
        {
            await cluster.Database.KillAsync();
            await cluster.Database.StartAgainAsync();
            return;
        }
        if (fault == Fault.OutageEndsSessions)
        {
            var sessions = Array.ConvertAll(applications, static application => application.Client.Session!);
            await Task.WhenAll(cluster.Silos.Select(static silo => silo.KillAsync()));
            await Wait.UntilAsync(() => sessions.All(static session => session.Ended.IsCancellationRequested));
            await Task.WhenAll(cluster.Silos.Select(StartAgainAsync));
            return;
        }
        // The sessions and the grains can be on either silo.
        foreach (var silo in cluster.Silos)
        {
            if (fault == Fault.EachSiloFreezes)
                silo.Pause();
            else
                await (fault == Fault.EachSiloStops ? silo.TerminateAsync(Wait.Timeout) : silo.KillAsync());
            await ExpectWorkAsync(applications);
            if (fault == Fault.EachSiloFreezes)
                await silo.KillAsync();
            await StartAgainAsync(silo);
        }
    }

    private static async Task StartAgainAsync(SiloProcess silo)
    {
        await silo.StartAgainAsync();
        await silo.ExpectOutputAsync(SiloProcess.StartedText);
    }

    private static Task ExpectWorkAsync(Application[] applications) => Task.WhenAll(applications.Select(ExpectWorkAsync));

    private static async Task ExpectWorkAsync(Application application)
    {
        bool usesOrleans = application.Services.GetService<OrleansSession>() is not null;
        string[] kinds = usesOrleans ? [Leader, Partition, Job, Worker, DirectLeader] : [Leader, Partition, Job, Worker];
        var before = kinds.ToDictionary(static kind => kind, kind => application[kind]);
        var queue = application.Services.GetRequiredKeyedService<DistributedQueue>(Worker);
        // One step of each service may have got its response before the fault.
        for (int element = 0; element < 2; element++)
            await Wait.ForAsync(Attempts.PersistAsync(application.Client, () => queue.PutAsync("x"u8.ToArray()).AsTask(), default));
        foreach (string kind in kinds)
        {
            await application.UntilAsync(
                () => application.IsStopping || application[kind] >= before[kind] + 2, $"the {kind} (Orleans: {usesOrleans})");
        }
        Assert.False(application.IsStopping, string.Join('\n', application.Log.Warnings));
    }

    private async Task WorkAsync(Application application, string kind, CancellationToken cancellationToken)
    {
        do
        {
            await TakeNumberAsync(application, kind, cancellationToken);
            application.Count(kind);
            await Task.Delay(200, cancellationToken);
        }
        while (kind is Leader or Partition);
    }

    private async Task TakeNumberAsync(Application application, string kind, CancellationToken cancellationToken)
    {
        try
        {
            if (application.Services.GetService<OrleansSession>() is { } session)
                _numbers.Enqueue((await session.TakeNumbersAsync("numbers", 1, cancellationToken)).First);
            else
                await new AtomicCounter(application.Client, $"/{kind}-numbers").AddAsync(1, cancellationToken);
        }
        catch (Exception failure) when (failure is not Protocol.ICoordinationError && !cancellationToken.IsCancellationRequested)
        {
            _undocumented.Enqueue(failure);
            throw;
        }
    }

    /// <summary>Passes on all exceptions of its direct calls.</summary>
    private sealed class DirectWriter(OrleansSession session, IClusterClient grains, Application application)
        : LeaderElectedService(session.Client, "/direct")
    {
        protected override async Task LeadAsync(Leadership lead, CancellationToken cancellationToken)
        {
            var ticket = await session.GetTicketAsync(cancellationToken);
            while (true)
            {
                await grains.GetGrain<IZnodeGrain>($"/{Transport.Orleans}").SetAsync([1], -1, ticket).WaitAsync(cancellationToken);
                application.Count(DirectLeader);
                await Task.Delay(200, cancellationToken);
            }
        }
    }
}
