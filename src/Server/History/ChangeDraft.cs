using System.Text;
using Coordination.Engine.ChangeStreams;
using Coordination.Engine.Log;
using Coordination.Engine.Security;
using Coordination.Engine.Tree;

namespace Coordination.Server.History;

/// <summary>A change of a page, while the earlier changes of its znode complete it.</summary>
internal sealed class ChangeDraft
{
    private static readonly PastData _noZnode = new(PastDataStatus.NoZnode);

    private readonly PastScope _scope;
    private readonly HistoryFilter _filter;
    private PastChange _change;
    private bool _needsData, _needsOrigin, _needsOwner, _isExcluded;

    /// <param name="data">A copy of the data that it has written.</param>
    /// <param name="needsPastAcl">Whether the ACL at the time of the change is needed.</param>
    /// <param name="needsOwner">Whether the filter needs to know whether the znode is ephemeral.</param>
    public ChangeDraft(
        in LoggedChange logged, PastData data, PastScope scope, HistoryFilter filter, bool needsPastAcl, bool needsOwner)
    {
        var kind = logged.Change.Kind;
        var origin = OriginOf(logged);
        (_scope, _filter, _needsOwner) = (scope, filter, needsOwner);
        _needsData = kind != EntryKind.Create;
        AllowedThen = needsPastAcl ? null : true;
        // A silo that did not know the client has closed the session. The creation of the ephemeral names the client.
        _needsOrigin = logged.Cause == ChangeCause.SessionEnd && origin is null or { IsService: true };
        _change = new PastChange
        {
            Cursor = logged.Cursor,
            Zxid = logged.Header.Zxid,
            Time = DateTimeOffset.FromUnixTimeMilliseconds(logged.Header.Time),
            Path = Encoding.UTF8.GetString(logged.Change.Path.Span),
            Operation = UpdateReplay.KindOf(kind),
            Cause = logged.Cause,
            SessionId = logged.SessionId,
            Origin = _needsOrigin ? null : origin,
            Version = kind switch { EntryKind.Delete => null, EntryKind.Create => 0, _ => logged.Change.Number },
            Acl = SetsAcl(kind) ? AccessRules.Mask(AclTable.Decode(logged.Change.Acl.Span)) : null,
            Before = _noZnode,
            After = kind == EntryKind.Delete ? _noZnode : data,
        };
        CheckAcl(logged.Change);
        _isExcluded = !_needsOrigin && !filter.IncludesClientOf(_change);
    }

    /// <summary>Whether the ACL at the time of the change allows the reader to read; null while it is unknown.</summary>
    public bool? AllowedThen { get; private set; }

    /// <summary>Whether the ACL or the filter excludes the change.</summary>
    public bool IsHidden => AllowedThen == false || _isExcluded;

    public bool IsComplete => IsHidden || !(_needsData || AllowedThen is null || _needsOrigin || _needsOwner);

    /// <summary>Whether an earlier change of the znode has something that is missing.</summary>
    public bool Needs(EntryKind kind) =>
        kind == EntryKind.Create || (kind == EntryKind.SetData && _needsData) || (kind == EntryKind.SetAcl && AllowedThen is null);

    /// <summary>Takes what is missing from the next earlier change of the znode.</summary>
    /// <param name="earlier">That change.</param>
    /// <param name="data">A copy of the data that it has written.</param>
    public void Complete(in LoggedChange earlier, PastData data)
    {
        var kind = earlier.Change.Kind;
        if (_needsData && kind is EntryKind.Create or EntryKind.SetData)
        {
            SetBefore(data);
            _needsData = false;
        }
        if (_needsOrigin && kind == EntryKind.Create)
        {
            _change = _change with { Origin = OriginOf(earlier) };
            _needsOrigin = false;
            _isExcluded |= !_filter.IncludesClientOf(_change);
        }
        if (_needsOwner && kind == EntryKind.Create)
        {
            _needsOwner = false;
            _isExcluded |= EphemeralType.SessionOf(earlier.Change.SessionId) != 0;
        }
        CheckAcl(earlier.Change);
    }

    /// <summary>Spares the search for the earlier data, which the page does not show.</summary>
    public void OmitBefore()
    {
        if (_needsData)
            SetBefore(new PastData(PastDataStatus.NotSearched));
        _needsData = false;
    }

    /// <summary>Ends the search.</summary>
    /// <param name="isLogExhausted">Whether the search has reached the beginning of the log.</param>
    public PastChange End(bool isLogExhausted)
    {
        if (_needsData)
            SetBefore(new PastData(isLogExhausted ? PastDataStatus.OutsideLog : PastDataStatus.NotSearched));
        _isExcluded |= !_filter.IncludesClientOf(_change);
        return _change;
    }

    private static bool SetsAcl(EntryKind kind) => kind is EntryKind.Create or EntryKind.SetAcl;

    private static Origin? OriginOf(in LoggedChange logged) => logged.Origin.IsEmpty ? null : Origin.Decode(logged.Origin);

    private void SetBefore(PastData data) =>
        _change = _change with { Before = data, After = _change.Operation == ZnodeUpdateKind.AclSet ? data : _change.After };

    private void CheckAcl(in Change change)
    {
        if (AllowedThen is null && SetsAcl(change.Kind))
            AllowedThen = _scope.AllowsEncoded(change.Acl);
    }
}
