using Coordination.Protocol;
using Orleans;

namespace Coordination.Grains.Messages;

/// <summary>One operation of a multi.</summary>
[GenerateSerializer, Immutable]
[Alias("Coordination.ZnodeOperation")]
public sealed class ZnodeOperation
{
    private ZnodeOperation(ZnodeOperationKind kind, string path)
    {
        ArgumentNullException.ThrowIfNull(path);
        (Kind, Path) = (kind, path);
    }

    /// <summary>The znode.</summary>
    [Id(0)]
    public string Path { get; }

    [Id(1)]
    internal ZnodeOperationKind Kind { get; }

    [Id(2)]
    internal ZnodeCreation? Creation { get; private init; }

    [Id(3)]
    internal byte[]? Data { get; private init; }

    [Id(4)]
    internal int Version { get; private init; } = -1;

    [Id(5)]
    internal long FencingToken { get; private init; }

    /// <summary>Creates a znode.</summary>
    public static ZnodeOperation Create(string path, ZnodeCreation creation) =>
        new(ZnodeOperationKind.Create, path) { Creation = creation ?? throw new ArgumentNullException(nameof(creation)) };

    /// <summary>Sets the data of a znode that has a version; -1 for any.</summary>
    public static ZnodeOperation Set(string path, byte[]? data, int expectedVersion = -1) =>
        new(ZnodeOperationKind.Set, path) { Data = data, Version = expectedVersion };

    /// <summary>Deletes a znode that has a version; -1 for any.</summary>
    public static ZnodeOperation Delete(string path, int expectedVersion = -1) =>
        new(ZnodeOperationKind.Delete, path) { Version = expectedVersion };

    /// <summary>Requires that a znode has a version; -1 for any.</summary>
    public static ZnodeOperation Check(string path, int expectedVersion = -1) =>
        new(ZnodeOperationKind.Check, path) { Version = expectedVersion };

    /// <summary>Requires that a lock or a leadership is still held. Otherwise the multi fails with NONODE.</summary>
    /// <param name="path">The ephemeral znode of the holder.</param>
    /// <param name="fencingToken">The czxid of that znode.</param>
    public static ZnodeOperation CheckHeld(string path, long fencingToken) =>
        new(ZnodeOperationKind.CheckHeld, path) { FencingToken = fencingToken };
}

internal enum ZnodeOperationKind
{
    Create,
    Set,
    Delete,
    Check,
    CheckHeld,
}

/// <summary>The result of one operation of a multi.</summary>
/// <param name="Path">The path, with the suffix if the operation has created a sequential znode.</param>
/// <param name="Stat">The Stat after a set; otherwise null.</param>
[GenerateSerializer, Immutable]
[Alias("Coordination.OperationResult")]
public sealed record OperationResult(
    [property: Id(0)] string Path,
    [property: Id(1)] Stat? Stat);

/// <summary>The result of a multi.</summary>
/// <param name="Results">One for each operation, in their order.</param>
/// <param name="Zxid">The zxid of the multi. If it has no set, and an OrleansSession had to send it again: a later one.</param>
[GenerateSerializer, Immutable]
[Alias("Coordination.CommittedMulti")]
public sealed record CommittedMulti(
    [property: Id(0)] OperationResult[] Results,
    [property: Id(1)] long Zxid);
