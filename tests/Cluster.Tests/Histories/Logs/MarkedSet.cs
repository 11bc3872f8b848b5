using System.Text;
using Coordination.Cluster.Tests.Histories.Recording;
using Coordination.Engine.Log;

namespace Coordination.Cluster.Tests.Histories.Logs;

/// <summary>A set in the log below <see cref="GrainHistory.Root"/>.</summary>
internal sealed record MarkedSet(long Zxid, string Path, string Mark)
{
    public static List<MarkedSet> AllOf(CommittedLog log) =>
    [
        .. from entry in log.Entries
           from change in entry.Change.Kind == EntryKind.Multi ? [.. entry.Change.Items] : (Change[])[entry.Change]
           where change.Kind == EntryKind.SetData && change.Path.Span.StartsWith("/g/"u8)
           select new MarkedSet(
               entry.Header.Zxid, Encoding.UTF8.GetString(change.Path.Span), Encoding.UTF8.GetString(change.Data.Span)),
    ];
}
