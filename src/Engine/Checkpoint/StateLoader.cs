namespace Coordination.Engine.Checkpoint;

/// <summary>Receives the rows of a checkpoint.</summary>
internal interface ICheckpointReceiver
{
    /// <summary>Receives the position of the log that all rows correspond to, before the first row.</summary>
    void Begin(CheckpointState state)
    {
    }

    /// <summary>Receives a znode. The znodes are sorted by path, so parents precede their children.</summary>
    void Znode(scoped in ZnodeRecord record);

    /// <summary>Receives an open session. All sessions precede the first znode, which one of them may own.</summary>
    void Session(SessionRecord session);

    /// <summary>Receives a named counter.</summary>
    void Counter(string name, long next);
}

/// <summary>Loads a checkpoint into an empty state.</summary>
internal sealed class StateLoader(CoordinationState state) : ICheckpointReceiver
{
    public void Znode(scoped in ZnodeRecord record) => state.Load(record);

    public void Session(SessionRecord session) => state.Load(session);

    public void Counter(string name, long next) => state.SetCounter(name, next);

    /// <summary>Called after the last row.</summary>
    public void Complete(CheckpointState checkpoint) => state.Loaded(checkpoint);
}
