using Coordination.Client;
using Coordination.Inspection.Control;
using Coordination.Inspection.Servers;
using Coordination.Tool.Connecting;

namespace Coordination.Tool.Commands.Balancing;

/// <summary>A session on each silo of a cluster.</summary>
internal sealed class SiloGroup(CommandScope scope) : IAsyncDisposable
{
    private readonly List<BalancedSilo> _silos = [];
    private readonly List<ToolException> _failures = [];
    private readonly HashSet<string> _tried = [];
    // The options for the servers that were named first. They also apply to the silos that those advertise.
    private CoordinationClientOptions? _options;

    public IReadOnlyList<BalancedSilo> Silos => _silos;

    /// <summary>Why other silos are missing.</summary>
    public IReadOnlyList<ToolException> Failures => _failures;

    /// <summary>Whether each silo of the cluster is connected.</summary>
    public bool IsComplete => _silos.Count > 0 && !Missing.Any();

    private IEnumerable<(Guid Identity, string Address)> Missing =>
        _silos.SelectMany(static silo => silo.Load.Others).Where(other => Find(other.Identity) is null);

    /// <summary>Connects to servers. Several addresses can lead to the same silo, as that of a load balancer does.</summary>
    /// <exception cref="ToolException">The servers do not belong to one cluster.</exception>
    public Task AddAsync(IReadOnlyList<ServerAddress> entries)
    {
        var options = ConnectionOptions.Read(scope.Arguments, string.Join(',', entries));
        _options ??= options;
        return AddAsync(entries, options);
    }

    /// <summary>Connects to the remaining silos, at the addresses that they advertise.</summary>
    /// <remarks>Each silo learns of a new one at its own heartbeat, so an added silo can name further ones.</remarks>
    public async Task AddOthersAsync()
    {
        int known;
        do
        {
            known = _silos.Count;
            var advertised = Missing.Select(static other => ServerArgument.Parse(other.Address)).OfType<ServerAddress>();
            await AddAsync([.. advertised], _options!);
        }
        while (_silos.Count > known);
    }

    public async ValueTask DisposeAsync() => await Task.WhenAll(_silos.Select(static silo => silo.DisposeAsync().AsTask()));

    // A silo that has just started knows the others before they know it.
    private static bool AreInOneCluster(SiloLoad one, SiloLoad other) =>
        one.Others.Any(silo => silo.Identity == other.Identity) || other.Others.Any(silo => silo.Identity == one.Identity);

    private BalancedSilo? Find(Guid identity) => _silos.Find(silo => silo.Load.Identity == identity);

    private async Task AddAsync(IEnumerable<ServerAddress> entries, CoordinationClientOptions options)
    {
        var servers = await ServerExpansion.ExpandAsync(entries, options, scope.CancellationToken);
        var connected = await Task.WhenAll(
            servers.Where(server => _tried.Add($"{server}")).Select(server => TryConnectAsync(server, options)));
        ServerAddress? stranger = null;
        foreach (var silo in connected.OfType<BalancedSilo>())
        {
            if (_silos.Count == 0 || (Find(silo.Load.Identity) is null && AreInOneCluster(_silos[0].Load, silo.Load)))
            {
                _silos.Add(silo);
                continue;
            }
            if (Find(silo.Load.Identity) is null)
                stranger = silo.Address;
            await silo.DisposeAsync();
        }
        if (stranger is not null)
            throw new ToolException(ExitCode.ConditionFailed, $"{stranger} is not in the cluster of {_silos[0].Address}");
    }

    private async Task<BalancedSilo?> TryConnectAsync(ServerAddress address, CoordinationClientOptions options)
    {
        try
        {
            return await BalancedSilo.ConnectAsync(scope, address, options.For(address));
        }
        catch (Exception exception) when (exception is not OperationCanceledException && FailureMessage.Of(exception) is { } known)
        {
            // The message has only the name for one of its addresses, and nothing for a server that hangs.
            bool namesServer = known.ExitCode != ExitCode.NoConnection
                || known.Message.Contains($"{address}", StringComparison.Ordinal);
            lock (_failures)
                _failures.Add(new ToolException(known.ExitCode, namesServer ? known.Message : $"{address}: {known.Message}"));
            return null;
        }
    }
}
