using System.Reflection;
using Coordination.Hosting;
using Coordination.Hosting.Modes;
using Coordination.Hosting.Options;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Runtime;

namespace Coordination.ZooKeeperFrontend.Tests;

[Trait("Length", "long")]
public sealed class OrleansJoinTests
{
    // Other silos admit no call of a silo without a row, so such a call would delay the start by 30 s.
    [Fact]
    public async Task Slow_silo_asks_no_other_for_its_load_before_it_joins()
    {
        await using var database = await PostgresServer.StartAsync();
        await using var first = await StartAsync(database, configureOrleans: null);

        await using var second = await StartAsync(database, SlowOracle.Install);

        var oracle = second.Orleans.GetRequiredService<ISiloStatusOracle>();
        Assert.Empty(((SlowOracle)oracle).FirstAnswer!);
        Assert.Contains(first.Orleans.GetRequiredService<ILocalSiloDetails>().SiloAddress, oracle.GetActiveSilos());
    }

    private static Task<Hosting.RunningSilo> StartAsync(PostgresServer database, Action<IServiceCollection>? configureOrleans)
    {
        string[] arguments =
        [
            "--database", database.ConnectionString, "--silo-lease", "120000", "--http-port", "0",
            "--client-port", $"{FreePort.Take()}", "--silo-port", $"{FreePort.Take()}", "--gateway-port", "0",
        ];
        var values = OptionSources.Read(arguments, new Dictionary<string, string>(), []).Configuration;
        var setup = new SiloSetup(SiloOptionsReader.Read(values)) { ConfigureOrleans = configureOrleans };
        return Hosting.RunningSilo.StartAsync(setup, SiloMode.Select, default);
    }

    /// <summary>Delays the first question for the active silos, as a busy machine does, so that a read of the table can overtake
    /// it.</summary>
    public class SlowOracle : DispatchProxy
    {
        private ISiloStatusOracle _real = null!;
        private int _questions;

        public SiloAddress[]? FirstAnswer { get; private set; }

        public static void Install(IServiceCollection services)
        {
            var createReal = services.Last(static one => one.ServiceType == typeof(ISiloStatusOracle)).ImplementationFactory!;
            services.AddSingleton(provider =>
            {
                var proxy = Create<ISiloStatusOracle, SlowOracle>();
                ((SlowOracle)proxy)._real = (ISiloStatusOracle)createReal(provider);
                return proxy;
            });
        }

        protected override object? Invoke(MethodInfo? targetMethod, object?[]? args)
        {
            if (targetMethod!.Name == nameof(_real.GetApproximateSiloStatuses) && Interlocked.Increment(ref _questions) == 1)
            {
                Thread.Sleep(TimeSpan.FromSeconds(2));
                FirstAnswer = [.. _real.GetApproximateSiloStatuses(onlyActive: true).Keys];
            }
            return targetMethod.Invoke(_real, args);
        }
    }
}
