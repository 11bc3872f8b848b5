using Coordination.Cluster.Tests.Histories.Logs;
using Coordination.Cluster.Tests.Histories.Requests;
using Coordination.Engine;

namespace Coordination.Cluster.Tests.Histories.Checking;

/// <summary>A second implementation of ZooKeeper's validation of writes.</summary>
internal sealed class ReferenceValidator
{
    private readonly CoordinationState _state;
    private readonly Dictionary<string, ZnodeState> _changed = [];

    private ReferenceValidator(CoordinationState state) => _state = state;

    /// <summary>Validates a request against a state without changing it.</summary>
    /// <returns>The error, and the index of the failed part of a multi; Ok and null for a valid request.</returns>
    public static (ErrorCode Error, int? FailedPart) Validate(CoordinationState state, WriteRequest request)
    {
        var rules = new ReferenceValidator(state);
        for (int part = 0; part < request.Parts.Count; part++)
        {
            var error = rules.Do(request.Parts[part]);
            if (error != ErrorCode.Ok)
                return (error, request is MultiRequest ? part : null);
        }
        return (ErrorCode.Ok, null);
    }

    private ErrorCode Do(SingleWrite write) => write switch
    {
        CreateRequest create => Create(create),
        DeleteRequest delete => Delete(delete),
        SetDataRequest set => Set(set),
        SetAclRequest setAcl => SetAcl(setAcl),
        _ => CheckVersion(Find(write.Path), ((CheckRequest)write).Version),
    };

    private ErrorCode Create(CreateRequest create)
    {
        string parentPath = Paths.ParentOf(create.Path);
        var parent = Find(parentPath);
        if (!parent.Exists)
            return ErrorCode.NoNode;
        if (!parent.Allows(Permissions.Create))
            return ErrorCode.NoAuth;
        // Only the service creates names with suffixes in these runs, so a sequential create always finds a free name.
        if (!create.IsSequential && Find(create.Path).Exists)
            return ErrorCode.NodeExists;
        if (parent.IsEphemeral)
            return ErrorCode.NoChildrenForEphemerals;
        _changed[parentPath] = parent with { Children = parent.Children + 1 };
        if (!create.IsSequential)
            _changed[create.Path] = new ZnodeState(true, 0, 0, create.IsEphemeral, 0, Permissions.All);
        return ErrorCode.Ok;
    }

    private ErrorCode Delete(DeleteRequest delete)
    {
        string parentPath = Paths.ParentOf(delete.Path);
        var parent = Find(parentPath);
        if (!parent.Exists)
            return ErrorCode.NoNode;
        if (!parent.Allows(Permissions.Delete))
            return ErrorCode.NoAuth;
        var znode = Find(delete.Path);
        var error = CheckVersion(znode, delete.Version);
        if (error != ErrorCode.Ok)
            return error;
        if (znode.Children > 0)
            return ErrorCode.NotEmpty;
        _changed[parentPath] = parent with { Children = parent.Children - 1 };
        _changed[delete.Path] = default;
        return ErrorCode.Ok;
    }

    private ErrorCode Set(SetDataRequest set)
    {
        var znode = Find(set.Path);
        if (znode.Exists && !znode.Allows(Permissions.Write))
            return ErrorCode.NoAuth;
        var error = CheckVersion(znode, set.Version);
        if (error == ErrorCode.Ok)
            _changed[set.Path] = znode with { Version = znode.Version + 1 };
        return error;
    }

    private ErrorCode SetAcl(SetAclRequest set)
    {
        var znode = Find(set.Path);
        if (!znode.Exists)
            return ErrorCode.NoNode;
        if (set.Version != -1 && set.Version != znode.AclVersion)
            return ErrorCode.BadVersion;
        _changed[set.Path] = znode with { AclVersion = znode.AclVersion + 1, Allowed = set.Allowed };
        return ErrorCode.Ok;
    }

    private static ErrorCode CheckVersion(ZnodeState znode, int expected)
    {
        if (!znode.Exists)
            return ErrorCode.NoNode;
        return expected == -1 || expected == znode.Version ? ErrorCode.Ok : ErrorCode.BadVersion;
    }

    private ZnodeState Find(string path)
    {
        if (_changed.TryGetValue(path, out var changed))
            return changed;
        return _state.Find(path) is { } znode
            ? new ZnodeState(
                true, znode.Stat.Version, znode.ChildCount, znode.EphemeralOwner != 0, znode.Stat.Aversion,
                (Permissions)_state.Tree.Acls[znode.AclId][0].Permissions)
            : default;
    }

    // All clients have the identity world:anyone, so the first ACL entry determines the permissions.
    private readonly record struct ZnodeState(
        bool Exists, int Version, int Children, bool IsEphemeral, int AclVersion, Permissions Allowed)
    {
        public bool Allows(Permissions permission) => (Allowed & permission) != 0;
    }
}
