using Coordination.Silo;
using Coordination.Silo.Options;
using Coordination.Storage;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Orleans;

namespace Coordination.Client.Benchmark;

/// <summary>A silo in this process with a temporary data folder. Calls to its grains use no socket.</summary>
internal sealed class LocalSilo(WebApplication host, IDataStore data, string folder) : IAsyncDisposable
{
    public IClusterClient Grains => host.Services.GetRequiredService<IClusterClient>();

    public static async Task<LocalSilo> StartAsync()
    {
        string folder = Directory.CreateTempSubdirectory("coordination-bench-").FullName;
        var configuration = OptionSources.Read(["--client-port", "24182", "--http-port", "0", "--data-dir", folder]).Configuration;
        var options = SiloOptionsReader.Read(configuration);
        var data = await SiloStore.OpenAsync(options, CancellationToken.None);
        var host = await SiloHost.BuildAsync(options, configuration, data, CancellationToken.None);
        await host.StartAsync();
        return new LocalSilo(host, data, folder);
    }

    public async ValueTask DisposeAsync()
    {
        await host.StopAsync();
        await host.DisposeAsync();
        await data.DisposeAsync();
        Directory.Delete(folder, recursive: true);
    }
}
