using System.Net;
using System.Text.RegularExpressions;
using Coordination.ZooKeeperFrontend.Tests.Wire;

namespace Coordination.ZooKeeperFrontend.Tests;

/// <summary>A silo that is shared by the tests of a class.</summary>
/// <remarks>At the end it must still be running, and must not have logged an unexpected error.</remarks>
public abstract class RunningSilo(SiloOptions options) : SkippableFixture
{
    private SiloProcess? _process;

    /// <summary>The timeout for everything that should happen immediately, on a busy machine.</summary>
    public static TimeSpan Soon { get; } = TimeSpan.FromSeconds(60);

    public SiloProcess Process => Started(_process);

    public IPEndPoint EndPoint => Process.ClientEndPoint;

    /// <summary>Matches the errors that the tests cause on purpose; null for none.</summary>
    protected virtual string? InjectedError => null;

    /// <summary>The variables that preload a library. Only the start reads them, because it may skip the tests.</summary>
    protected virtual IReadOnlyDictionary<string, string>? Preload => null;

    public override async ValueTask DisposeAsync()
    {
        if (_process is null)
            return;
        bool hasExited = _process.HasExited;
        string output = _process.Output;
        await _process.DisposeAsync();
        Assert.False(hasExited, $"the silo has exited:\n{output}");
        Assert.DoesNotContain("fail: ", InjectedError is null ? output : Regex.Replace(output, $"fail: .*{InjectedError}", ""));
        Assert.DoesNotContain("crit: ", output);
    }

    public Task<RawZooKeeperClient> ConnectAsync() => RawZooKeeperClient.ConnectAsync(EndPoint);

    public Task<RawZooKeeperClient> ConnectAsync(ConnectParameters parameters) =>
        RawZooKeeperClient.ConnectAsync(EndPoint, parameters);

    public Task<RawZooKeeperClient> ReattachAsync(RawZooKeeperClient client, TimeSpan? sessionTimeout = null) =>
        ConnectAsync(new ConnectParameters
        {
            SessionId = client.SessionId,
            Password = client.Password,
            LastZxidSeen = client.LastZxidSeen,
            SessionTimeout = sessionTimeout ?? client.SessionTimeout,
        });

    /// <summary>Opens a connection without a session.</summary>
    public Task<WireConnection> OpenWireAsync() => WireConnection.OpenAsync(EndPoint);

    /// <summary>Opens a connection with a session.</summary>
    public async Task<WireConnection> ConnectWireAsync(int timeout = 30_000)
    {
        var wire = await OpenWireAsync();
        await wire.SendAsync(Frames.Connect(timeout: timeout));
        await wire.ReadFrameAsync();
        return wire;
    }

    protected override async Task StartAsync() => _process = await SiloProcess.StartAsync(
        Preload is { } preload ? options with { Environment = options.Environment.Concat(preload).ToDictionary() } : options);
}
