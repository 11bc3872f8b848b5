using System.Collections.Concurrent;
using Orleans.Runtime;

namespace Coordination.Grains.GatewayPort;

/// <summary>Calls <see cref="ResponseWindows.ReserveHereAsync"/> on another silo.</summary>
internal delegate Task<bool> RemoteReservation(SiloAddress silo, IdSpan client, long bytes);

/// <summary>Finds the <see cref="ResponseWindow"/> through which a response will leave.</summary>
/// <remarks>Orleans responds on the client's newest connection to the grain's silo. Only without one does the response return
/// through the gateway that has received the call.</remarks>
internal sealed class ResponseWindows(RemoteReservation? reserveAt = null)
{
    /// <summary>A smaller response takes little more memory than a call that waits.</summary>
    public const int MinBytes = 8192;

    private readonly ConcurrentDictionary<IdSpan, ResponseWindow> _windows = [];

    public void Add(IdSpan client, ResponseWindow window) => _windows[client] = window;

    public void Remove(IdSpan client, ResponseWindow window) => _windows.TryRemove(KeyValuePair.Create(client, window));

    /// <inheritdoc cref="ResponseWindow.ReserveAsync"/>
    public Task<bool> ReserveHereAsync(IdSpan client, long bytes) =>
        _windows.TryGetValue(client, out var window) ? window.ReserveAsync(bytes) : Task.FromResult(false);

    /// <summary>Waits until the calling client can take a response.</summary>
    /// <returns>The window whose <see cref="ResponseWindow.EndBuilding"/> the caller must call; null if there is none.</returns>
    /// <exception cref="ZnodeException">THROTTLEDOP.</exception>
    public async ValueTask<ResponseWindow?> ReserveAsync(string path, long bytes, long overhead)
    {
        if (bytes < MinBytes || CallingClient.Route is not var (client, gateway))
            return null;
        bool hasRoom = _windows.TryGetValue(client, out var window)
            ? await window.ReserveAsync(bytes, overhead, isBuiltHere: true)
            : reserveAt is not null && await reserveAt(gateway, client, bytes);
        if (!hasRoom)
            throw new ZnodeException(ErrorCode.ThrottledOperation, path, "the client has not received its earlier responses yet");
        return window;
    }
}
