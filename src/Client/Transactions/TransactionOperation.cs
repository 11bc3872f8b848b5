using Coordination.Client.Connecting;
using Coordination.Client.Requests;
using Coordination.Protocol;

namespace Coordination.Client.Transactions;

/// <summary>An operation of a transaction.</summary>
/// <param name="Name">The operation's name in ZooKeeper.</param>
/// <param name="Path">The path as the caller passed it.</param>
/// <param name="Version">The expected version; -1 for any.</param>
/// <param name="Data">The data; empty if the operation has none.</param>
/// <param name="Options">The options of a create; otherwise null.</param>
/// <param name="FencingToken">For the check of a lock, the zxid that must have created the znode; otherwise null.</param>
internal sealed record TransactionOperation(
    string Name, string Path, int Version, ReadOnlyMemory<byte> Data = default, CreateOptions? Options = null,
    long? FencingToken = null)
{
    internal const string Check = "check";
    internal const string Create = "create";
    internal const string Delete = "delete";
    internal const string SetData = "setData";

    // In a multi, servers before 3.9 decode create2 as create, so the client sends create.
    internal OperationCode Code => Name switch
    {
        Check => OperationCode.Check,
        Delete => OperationCode.Delete,
        SetData => OperationCode.SetData,
        _ => CreateRequest.OperationOf(Options!, OperationCode.Create),
    };

    /// <summary>Writes the operation as a part of a multi.</summary>
    /// <param name="buffer">The request.</param>
    /// <param name="chroot">The root of the connection string.</param>
    /// <param name="extensions">The extensions of the server.</param>
    internal void Write(JuteBuffer buffer, string chroot, ServerExtensions extensions)
    {
        bool checksHeld = FencingToken is not null && extensions.Has(Extension.CheckHeld);
        new MultiHeader(checksHeld ? OperationCode.CheckHeld : Code, IsDone: false, -1).Write(buffer);
        if (checksHeld)
        {
            buffer.WriteString(ChrootPath.ToServer(chroot, Path));
            buffer.WriteLong(FencingToken!.Value);
            return;
        }
        WriteRecord(buffer, chroot);
    }

    private void WriteRecord(JuteBuffer buffer, string chroot)
    {
        string path = ChrootPath.ToServer(chroot, Path);
        if (Options is not null)
        {
            CreateRequest.WriteRecord(buffer, path, Data, Options);
            return;
        }
        buffer.WriteString(path);
        if (Name == SetData)
            buffer.WriteData(Data);
        buffer.WriteInt(Version);
    }
}
