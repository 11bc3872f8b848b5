namespace Coordination.Cluster.Tests.Crashes.Load;

/// <summary>The kinds of writes that a <see cref="Writer"/> sends.</summary>
internal enum WriteKind
{
    /// <summary>Creates a znode with a unique name.</summary>
    Create,

    /// <summary>Sets the writer's register with an expected version.</summary>
    Set,

    /// <summary>Creates a sequential znode under the parent that all writers share.</summary>
    SequentialCreate,

    /// <summary>Creates one znode and sets another in a multi.</summary>
    Pair,

    /// <summary>Deletes a znode of an earlier create.</summary>
    Delete,

    /// <summary>Creates an ephemeral znode.</summary>
    EphemeralCreate,
}
