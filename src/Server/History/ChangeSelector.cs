using System.Text;
using Coordination.Engine.ChangeStreams;
using Coordination.Engine.Log;
using Coordination.Engine.Tree;

namespace Coordination.Server.History;

/// <summary>Applies the conditions of a filter that need no earlier change. <see cref="ChangeDraft"/> applies the others.</summary>
/// <param name="after">The zxid of the filter's earliest time.</param>
/// <param name="through">The zxid of its latest time.</param>
internal sealed class ChangeSelector(Replica replica, PastScope scope, HistoryFilter filter, long after, long through)
{
    public HistoryFilter Filter => filter;

    public long After => after;

    /// <param name="needsOwner">Whether only the creation of the znode can show whether the filter hides it.</param>
    public bool MayInclude(in LoggedChange logged, out bool needsOwner)
    {
        needsOwner = false;
        if (logged.Header.Zxid <= after || logged.Header.Zxid > through
            || filter.Kinds?.Contains(UpdateReplay.KindOf(logged.Change.Kind)) == false
            || (filter.PathPart is not null && !filter.IncludesPath(Encoding.UTF8.GetString(logged.Change.Path.Span))))
        {
            return false;
        }
        bool? isHidden = filter.HidesEphemerals && logged.Change.Path.Length != scope.Top.Length ? IsEphemeral(logged) : false;
        needsOwner = isHidden is null;
        return isHidden != true;
    }

    private bool? IsEphemeral(in LoggedChange logged)
    {
        if (logged.Cause == ChangeCause.SessionEnd)
            return true;
        if (logged.Change.Kind == EntryKind.Create)
            return EphemeralType.SessionOf(logged.Change.SessionId) != 0;
        using (replica.Lock.EnterRead())
        {
            return replica.State.Tree.Find(logged.Change.Path.Span) is { } node && node.Czxid < logged.Header.Zxid
                ? node.EphemeralOwner != 0
                : null;
        }
    }
}
