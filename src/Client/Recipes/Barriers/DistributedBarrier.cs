using Coordination.Protocol;

namespace Coordination.Client.Recipes;

/// <summary>A barrier that blocks all callers while it is set.</summary>
/// <remarks>Compatible with Curator's <c>DistributedBarrier</c>. The barrier is set while its znode exists.</remarks>
public sealed class DistributedBarrier
{
    private readonly ICoordinationClient _client;
    private readonly string _path;

    /// <summary>Creates the object without sending a request.</summary>
    /// <param name="client">The client.</param>
    /// <param name="path">The znode of the barrier.</param>
    public DistributedBarrier(ICoordinationClient client, string path)
    {
        ArgumentNullException.ThrowIfNull(client);
        _client = client;
        _path = ChrootPath.ToServer(string.Empty, path);
    }

    /// <summary>Sets the barrier, if it is not set.</summary>
    public ValueTask SetAsync(CancellationToken cancellationToken = default) =>
        RecipeCreate.EnsurePathAsync(_client, _path, CreateOptions.Persistent, cancellationToken);

    /// <summary>Removes the barrier, if it is set. A barrier that is set again after that stays, even if a response is
    /// lost.</summary>
    public ValueTask LiftAsync(CancellationToken cancellationToken = default)
    {
        var delete = IdempotentWrite.DeletionOf(_client, _path);
        return new(IdempotentWrite.RepeatAsync(_client, () => delete(cancellationToken), cancellationToken, ErrorCode.NoNode));
    }

    /// <summary>Waits until the barrier is not set, across lost connections and ended sessions.</summary>
    /// <exception cref="OperationCanceledException">The wait was cancelled.</exception>
    public ValueTask WaitAsync(CancellationToken cancellationToken = default) =>
        ZnodeWait.UntilDeletedAsync(_client, _path, cancellationToken);
}
