using Coordination.Grains.GatewayPort;
using Orleans.Runtime;
using Orleans.Services;
using OrleansSilo = Orleans.Runtime.Silo;

namespace Coordination.Hosting.Clustering;

/// <summary>The <see cref="ResponseWindows"/> of a gateway, for the grains of other silos.</summary>
internal interface IResponseWindowService : IGrainService
{
    /// <inheritdoc cref="ResponseWindow.ReserveAsync"/>
    Task<bool> ReserveAsync(IdSpan client, long bytes);
}

internal sealed class ResponseWindowService(GrainId id, OrleansSilo silo, ResponseWindows windows, ILoggerFactory loggers)
    : GrainService(id, silo, loggers), IResponseWindowService
{
    public static void Install(IServiceCollection services)
    {
        services.AddGrainService<IResponseWindowService, ResponseWindowService>();
        services.AddSingleton<RemoteReservation>(static provider =>
            (gateway, client, bytes) => provider.GrainServiceAt<IResponseWindowService>(gateway).ReserveAsync(client, bytes));
    }

    public Task<bool> ReserveAsync(IdSpan client, long bytes) => windows.ReserveHereAsync(client, bytes);
}
