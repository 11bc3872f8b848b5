using Orleans;
using Orleans.Runtime;

namespace Coordination.Grains.GatewayPort;

/// <summary>The gateways in Orleans' membership table, which only silos write. It is read once for each version.</summary>
/// <remarks>The table has no column for an advertised gateway, so the name of a silo begins with it.</remarks>
internal sealed class GatewayList(IClusterMembershipService membership, IMembershipTable table)
{
    private const char Separator = '/';

    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(5);

    private readonly Lock _lock = new();
    private MembershipVersion _version;
    private Task<ListedGateway[]>? _reading;

    /// <param name="gateway"><c>HOST:PORT</c>; null for the silo's own address and its gateway port.</param>
    public static string CreateSiloName(string? gateway)
    {
        string name = $"Silo_{Guid.NewGuid().ToString("N")[..5]}";
        return gateway is null ? name : $"{gateway}{Separator}{name}";
    }

    public Task<ListedGateway[]> ReadAsync()
    {
        lock (_lock)
        {
            var version = membership.CurrentSnapshot.Version;
            if (_reading is null or { IsCompleted: true, IsCompletedSuccessfully: false } || version != _version)
            {
                _version = version;
                _reading = Task.Run(ReadTableAsync);
            }
            return _reading;
        }
    }

    private static ListedGateway GatewayOf(MembershipEntry silo) =>
        silo.SiloName.Split(Separator) is [var gateway, _] && Uri.TryCreate($"tcp://{gateway}", UriKind.Absolute, out var uri)
            ? new ListedGateway(silo.SiloAddress, uri.IdnHost, uri.Port)
            : new ListedGateway(silo.SiloAddress, silo.SiloAddress.Endpoint.Address.ToString(), silo.ProxyPort);

    private async Task<ListedGateway[]> ReadTableAsync()
    {
        using var timeout = new CancellationTokenSource(s_timeout);
        try
        {
            var all = await table.ReadAllAsync(timeout.Token).WaitAsync(timeout.Token);
            return
            [
                .. all.Members.Select(static member => member.Item1)
                    .Where(static silo => silo is { Status: SiloStatus.Active, ProxyPort: not 0 }).Select(GatewayOf),
            ];
        }
        catch (Exception)
        {
            // Tables throw exceptions of any type, whose messages can name the database. The caller has not logged in.
            throw new ZnodeException(ErrorCode.ConnectionLoss, "gateways", "the silo cannot read Orleans' membership table");
        }
    }
}
