using Coordination.Engine.Log;
using Coordination.Engine.Security;
using Coordination.Engine.Tree;
using Coordination.Protocol;

namespace Coordination.Server.History;

/// <summary>A znode that was changed after a zxid, while its changes, newest first, reveal what it was then.</summary>
/// <param name="existsNow">Whether its newest change is not a deletion.</param>
internal sealed class PastZnodeDraft(bool existsNow)
{
    private bool _needsData, _needsAcl, _needsOwner, _hasData, _hasLostAdmin, _wasDeleted;
    private byte[]? _data;
    private Acl[]? _acl;
    private long _owner;
    private (long Zxid, long Time) _creation;

    public bool ExistsNow => existsNow;

    /// <summary>Whether it existed before the oldest change that was undone.</summary>
    public bool Existed { get; private set; }

    /// <summary>Whether it is known to have been ephemeral at the zxid.</summary>
    public bool WasEphemeral => EphemeralType.SessionOf(_owner) != 0;

    public bool IsComplete => !Existed || !(_needsData || _needsAcl || _needsOwner);

    /// <summary>For a deleted znode: the newest ACL that its path has received after the zxid; null for none.</summary>
    public Acl[]? LastAcl { get; set; }

    public bool NeedsLastAcl => Existed && _wasDeleted && !WasEphemeral && LastAcl is null;

    /// <summary>Takes the next older change after the zxid.</summary>
    public void Undo(in LoggedChange logged, PastScope scope)
    {
        var kind = logged.Change.Kind;
        Existed = kind != EntryKind.Create;
        _wasDeleted |= kind == EntryKind.Delete;
        _needsData |= kind is EntryKind.SetData or EntryKind.Delete;
        _needsAcl |= kind is EntryKind.SetAcl or EntryKind.Delete;
        if (kind == EntryKind.Delete)
            (_owner, _needsOwner) = logged.Cause == ChangeCause.SessionEnd ? (logged.SessionId, false) : (0L, true);
        if (kind is EntryKind.Create or EntryKind.SetAcl && !scope.IsSuperuser && !_hasLostAdmin)
            _hasLostAdmin = !AccessRules.Allows(AclTable.Decode(logged.Change.Acl.Span), Permissions.Admin, scope.Reader);
    }

    /// <summary>Takes what is missing from the next older change up to the zxid.</summary>
    /// <returns>The number of bytes that it keeps.</returns>
    public int Complete(in LoggedChange logged)
    {
        var change = logged.Change;
        int bytes = 0;
        if (_needsData && change.Kind is EntryKind.Create or EntryKind.SetData)
        {
            (_data, _hasData, _needsData) = (change.HasData ? change.Data.ToArray() : null, true, false);
            bytes += change.Data.Length;
        }
        if (_needsAcl && change.Kind is EntryKind.Create or EntryKind.SetAcl)
        {
            (_acl, _needsAcl) = (AclTable.Decode(change.Acl.Span), false);
            bytes += change.Acl.Length;
        }
        if (change.Kind == EntryKind.Create)
        {
            (_owner, _needsOwner) = (change.SessionId, false);
            _creation = (logged.Header.Zxid, logged.Header.Time);
        }
        return bytes;
    }

    /// <summary>Takes the owner from the znode that has the path now, which is the same if it is as old as the zxid.</summary>
    public void Complete(Znode present, long zxid) => _owner = present.Czxid <= zxid ? present.Owner : _owner;

    /// <summary>Whether the ACL at the zxid allows the reader to read; null if it was not found, or not searched for.</summary>
    public bool? AllowedThen(PastScope scope) => _acl is null ? null : scope.Allows(_acl);

    /// <summary>Returns the znode as a reader may see it who may know its name.</summary>
    public PastZnode End(string path, PastScope scope, bool withContent)
    {
        bool withAcl = withContent && _acl is not null && MayReadHashes(_acl, scope);
        bool withLastAcl = withContent && LastAcl is not null && scope.Allows(LastAcl) && MayReadHashes(LastAcl, scope);
        return new PastZnode(path, Existed: true)
        {
            DataStatus = StatusOf(_needsData, _hasData, withContent),
            Data = withContent ? _data : null,
            AclStatus = StatusOf(_needsAcl, _acl is not null, withAcl),
            Acl = withAcl ? _acl : null,
            LastAclStatus = _wasDeleted ? StatusOf(isMissing: false, LastAcl is not null, withLastAcl) : null,
            LastAcl = withLastAcl ? LastAcl : null,
            Owner = _owner,
            Czxid = withContent ? _creation.Zxid : 0,
            Ctime = withContent ? _creation.Time : 0,
        };
    }

    private static PastValue StatusOf(bool isMissing, bool isFound, bool isVisible) =>
        isMissing ? PastValue.OutsideLog : !isFound ? PastValue.Unchanged : isVisible ? PastValue.Known : PastValue.Withheld;

    // As getACL, with the ACL of that time and those that were set since. The reader's own hashes are no secret to it.
    private bool MayReadHashes(Acl[] acl, PastScope scope) =>
        (!_hasLostAdmin && AccessRules.Allows(acl, Permissions.Admin, scope.Reader))
        || acl.All(entry => entry.Identity.Scheme != AuthenticationScheme.Digest || scope.Reader.Contains(entry.Identity));
}
