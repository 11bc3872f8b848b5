using System.Net.NetworkInformation;
using Coordination.Hosting;
using Coordination.Hosting.Modes;
using Coordination.Hosting.Options;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.ZooKeeperFrontend.Tests.Options;

/// <summary>What the start of a silo must not delay.</summary>
public sealed class StartTests
{
    [Fact]
    public async Task Services_for_ZooKeeper_clients_need_no_grain_factory()
    {
        using var folder = new TemporaryDirectory();
        int port = FreePort.Take();
        string[] arguments = ["--data-dir", folder.Path, "--client-port", $"{port}", "--http-port", "0", "--gateway-port", "0"];
        var values = OptionSources.Read(arguments, new Dictionary<string, string>(), []).Configuration;
        bool? servedBefore = null;
        var setup = new SiloSetup(SiloOptionsReader.Read(values))
        {
            ConfigureOrleans = services => services.AddSingleton<global::Orleans.IGrainFactory>(_ =>
            {
                servedBefore ??= IPGlobalProperties.GetIPGlobalProperties().GetActiveTcpListeners().Any(own => own.Port == port);
                throw new OptionException("invalid");
            }),
        };
        await Assert.ThrowsAsync<OptionException>(() => SiloLifecycle.RunAsync(SiloMode.Select(setup), default));
        Assert.True(servedBefore);
    }
}
