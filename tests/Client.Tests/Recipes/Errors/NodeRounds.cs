using Coordination.Client.Recipes;

namespace Coordination.Client.Tests.Recipes.Errors;

/// <summary>Counts the rounds in which one <see cref="PersistentNode"/> checks its znode, on a client that it shares.</summary>
internal sealed class NodeRounds
{
    private readonly AsyncLocal<bool> _isInNode = new();
    private PersistentNode _node = null!;
    private byte[] _data = [];
    private int _begun;

    public PersistentNode Start(ICoordinationClient client, string path, byte[] data)
    {
        _data = data;
        _isInNode.Value = true;
        _node = new PersistentNode(client, path, data);
        _isInNode.Value = false;
        return _node;
    }

    /// <summary>For <see cref="FaultyClient.Choose"/>. It chooses no fault.</summary>
    public RequestFault? Observe(SentRequest request)
    {
        if (_isInNode.Value && request.Method == nameof(ICoordinationClient.ExistsAsync))
            Interlocked.Increment(ref _begun);
        return null;
    }

    /// <summary>Wakes the node until a round has begun and ended, with any write that belongs to it.</summary>
    public Task CompleteOneAsync()
    {
        int before = Volatile.Read(ref _begun);
        return Wait.UntilAsync(
            () =>
            {
                _node.SetData(_data);
                return Volatile.Read(ref _begun) >= before + 2;
            },
            "the node has checked its znode");
    }
}
