using System.Security.Cryptography;
using Coordination.Server.Tests.Hosting;
using Coordination.Server.Tests.Logs;
using Coordination.Storage;

namespace Coordination.Server.Tests.Reading;

/// <summary>Two silos on one log. The second does not follow the log by itself, so that it is always behind.</summary>
internal sealed class TwoSilos : IAsyncDisposable
{
    private readonly TempFolder _firstFolder = new();
    private readonly TempFolder _secondFolder = new();

    private readonly MemoryLog _shared = new() { IsShared = true };

    public TwoSilos() => Log = new FaultyLog(_shared);

    /// <summary>The log, as used by the second silo.</summary>
    public FaultyLog Log { get; }

    public SiloInProcess First { get; private set; } = null!;

    public SiloInProcess Second { get; private set; } = null!;

    public async Task StartAsync()
    {
        var settings = new SiloSettings { TicketKey = RandomNumberGenerator.GetBytes(IDataStore.TicketKeyLength) };
        First = await SiloInProcess.StartAsync(_firstFolder.Path, settings with { WrapLog = _ => _shared });
        Second = await SiloInProcess.StartAsync(_secondFolder.Path, settings with { WrapLog = _ => Log });
    }

    public async ValueTask DisposeAsync()
    {
        await Second.DisposeAsync();
        await First.DisposeAsync();
        _secondFolder.Dispose();
        _firstFolder.Dispose();
    }
}
