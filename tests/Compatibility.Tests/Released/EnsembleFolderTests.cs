namespace Coordination.Compatibility.Tests.Released;

/// <summary>The data folders of an ensemble of the release d91c693.</summary>
[Trait("Length", "long")]
public sealed class EnsembleFolderTests() : ReleasedDataTests("d91c693/ensemble.json.gz")
{
    // The folders contain these addresses, so the test cannot choose free ports.
    private const string Servers = "1=127.0.0.1:24871,2=127.0.0.1:24872,3=127.0.0.1:24873";

    private readonly TemporaryDirectory _folders = new();
    private readonly List<SiloProcess> _others = [];

    protected override SiloOptions Options => OptionsOf(1);

    public override Task InitializeAsync() => ReleasedContents.ExtractAsync("d91c693/ensemble.tgz", _folders);

    public override async Task DisposeAsync()
    {
        foreach (var silo in _others)
            await silo.DisposeAsync();
        _folders.Dispose();
    }

    protected override async Task<SiloProcess> StartAsync()
    {
        _others.Add(SiloProcess.Launch(OptionsOf(2)));
        _others.Add(SiloProcess.Launch(OptionsOf(3)));
        // The first silo joins an elected leader, and all three folders have to be usable.
        await Task.WhenAll(_others.Select(static silo => silo.WaitUntilStartedAsync()));
        return await base.StartAsync();
    }

    private SiloOptions OptionsOf(int server) => new()
    {
        DataDirectory = _folders.Combine($"data{server}"),
        Arguments =
        [
            "--ensemble", Servers, "--server-id", $"{server}", "--election-timeout", "2000", "--silo-lease", "20000",
            "--silo-address", "127.0.0.1", "--silo-port", $"{FreePort.Take()}", "--gateway-port", $"{FreePort.Take()}",
        ],
    };
}
