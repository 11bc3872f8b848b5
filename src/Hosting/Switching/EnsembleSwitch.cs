using System.Net.Sockets;
using Coordination.Ensemble;
using Coordination.Ensemble.Switching;
using Coordination.Hosting.Options;
using Coordination.Storage.Folders;

namespace Coordination.Hosting.Switching;

/// <summary>Takes a silo with <c>--replace-zookeeper</c> from ZooKeeper's folder to the start of its member.</summary>
internal sealed class EnsembleSwitch(ReplacedServer server, SiloOptions options) : IDisposable
{
    private static readonly TimeSpan _checkInterval = TimeSpan.FromMilliseconds(200);

    private volatile SwitchStart _start = server.Plan.Start;
    private volatile SwitchNode? _node;
    private volatile bool _isImporting;

    /// <summary>What the switch waits for; null if it does not run.</summary>
    public string? Obstacle => _isImporting ? "it imports ZooKeeper's data" : _node?.Obstacle;

    /// <summary>A silo whose ZooKeeper folder does not count passes no probe until it has found a silo with data. That stops a
    /// rolling update while ZooKeeper has its majority.</summary>
    public bool FailsProbes => _start == SwitchStart.JoinUnlocked && _node is not { HasFoundData: true };

    private string? JoinsOnlyBecause => server.Plan.Start == SwitchStart.JoinUnlocked
        ? $"{server.Plan.Problem}. If ZooKeeper still serves, correct that or start ZooKeeper here again, and replace no other "
            + $"server meanwhile. Otherwise start the other silos, or see {SwitchMember.Manual}"
        : server.Plan.Problem;

    /// <summary>Checks ZooKeeper's folder until a task has ended. A silo can wait for hours with its promise or its vote.</summary>
    /// <exception cref="OptionException">The silo must not continue.</exception>
    public async Task<T> GuardAsync<T>(Task<T> opening)
    {
        while (await Task.WhenAny(opening, Task.Delay(_checkInterval)) != opening)
            server.CheckAgain();
        return await opening;
    }

    /// <summary>Waits, as long as it takes, until this server has the import or has found the ensemble.</summary>
    /// <returns>The options of its member.</returns>
    public async Task<EnsembleOptions> RunAsync(
        EnsembleOptions ensemble, Func<EnsembleOptions, Socket> listen, ILogger<EnsembleNode> logger,
        CancellationToken cancellationToken)
    {
        if (_start is SwitchStart.TakePart or SwitchStart.JoinUnlocked && server.State.Stage < SwitchStage.Importing)
        {
            using var listener = listen(ensemble);
            _node = new SwitchNode(options.DataDir, () => SiloStore.OpenFolder(options, server.Report), ensemble, logger)
            {
                JoinsOnlyBecause = JoinsOnlyBecause,
            };
            await _node.RunAsync(
                server.State, next => server.Store(next, cancellationToken), server.ExtraSessionTime, listener, cancellationToken);
            _node = null;
        }
        if (_start == SwitchStart.TakePart && server.State.Stage == SwitchStage.Importing)
        {
            _isImporting = true;
            await Task.Run(() => ImportAsync(cancellationToken), cancellationToken);
            _isImporting = false;
        }
        var origin = _start == SwitchStart.Bootstrap ? server.State.Origin : null;
        _start = SwitchStart.Join;
        server.Dispose();
        return ensemble with
        {
            AwaitsImport = server.Rules.ForbidsEmptyEnsemble,
            NoFounding = ensemble.NoFounding && origin is null,
            Origin = origin,
            JoinsOnlyBecause = JoinsOnlyBecause,
        };
    }

    public void Dispose() => server.Dispose();

    private async Task ImportAsync(CancellationToken cancellationToken)
    {
        // An import appears at once. So one that an earlier run has left is complete.
        if (SwitchCheck.ReadData(options.DataDir) == SiloData.None)
            await server.ImportAsync(cancellationToken);
        new FoundingFile(options.DataDir).Create();
        server.Store(server.State with { Stage = SwitchStage.Imported }, cancellationToken);
        _start = SwitchStart.Bootstrap;
    }
}
