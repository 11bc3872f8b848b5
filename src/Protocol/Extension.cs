namespace Coordination.Protocol;

/// <summary>An extension of ZooKeeper's protocol.</summary>
/// <remarks>A client may only use an extension that the server lists in the znode <see cref="ExtensionList.Path"/>, with the
/// same version. Other servers close the connection when they receive its operation code. docs/internals/protocol.md describes the
/// extensions.</remarks>
/// <param name="Name">The name, which consists of lower-case letters, digits and hyphens.</param>
/// <param name="Version">The version, from 1. Another version may have other records.</param>
/// <param name="Operation">The operation code of its requests, or of its operations in a multi.</param>
public sealed record Extension(string Name, int Version, OperationCode Operation)
{
    /// <summary>Writes that a client may repeat, and that are executed once.</summary>
    public static Extension Once { get; } = new("once", 1, OperationCode.Once);

    /// <summary>Watches that start at a zxid.</summary>
    public static Extension WatchFrom { get; } = new("watch-from", 1, OperationCode.WatchFrom);

    /// <summary>Lists of children in pages.</summary>
    public static Extension ChildrenPages { get; } = new("children-pages", 1, OperationCode.GetChildrenPage);

    /// <summary>Deletes of a znode and all its descendants.</summary>
    public static Extension DeleteTree { get; } = new("delete-tree", 1, OperationCode.DeleteTree);

    /// <summary>Writes that succeed only while the client holds a lock.</summary>
    public static Extension CheckHeld { get; } = new("check-held", 1, OperationCode.CheckHeld);

    /// <summary>Backups of the whole service.</summary>
    public static Extension Backup { get; } = new("backup", 1, OperationCode.Backup);
}
