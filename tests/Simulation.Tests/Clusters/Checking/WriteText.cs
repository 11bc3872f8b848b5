using System.Globalization;
using System.Text;
using Coordination.Engine;
using Coordination.Engine.Log;
using Coordination.Engine.Requests;

namespace Coordination.Simulation.Tests.Clusters.Checking;

/// <summary>Formats the response to a write as text, with the result of each change.</summary>
internal static class WriteText
{
    /// <summary>Formats the results of a log entry.</summary>
    public static string Of(in Change change, IReadOnlyList<ChangeResult> results)
    {
        var text = new StringBuilder();
        if (change.Kind != EntryKind.Multi)
            return Append(text, change.Kind, results[0]).ToString();
        int result = 0;
        foreach (var item in change.Items)
            Append(text, item.Kind, results[result++]);
        return text.ToString();
    }

    /// <summary>Formats the results that a client receives.</summary>
    public static string Of(WriteOperation operation, ReadOnlySpan<ChangeResult> results)
    {
        var text = new StringBuilder();
        if (results.IsEmpty)
            return string.Empty;
        if (operation is not MultiOperation multi)
            return Append(text, KindOf(operation), results[0]).ToString();
        int result = 0;
        foreach (var item in multi.Operations.Where(item => item is not CheckOperation))
            Append(text, KindOf(item), results[result++]);
        return text.ToString();
    }

    private static EntryKind KindOf(WriteOperation operation) => operation switch
    {
        CreateOperation => EntryKind.Create,
        SetDataOperation => EntryKind.SetData,
        _ => EntryKind.Delete,
    };

    private static StringBuilder Append(StringBuilder text, EntryKind kind, in ChangeResult result)
    {
        if (kind == EntryKind.Create)
            text.Append(Encoding.UTF8.GetString(result.Path.Span)).Append(' ');
        if (kind == EntryKind.Delete)
            return text.Append("gone; ");
        var stat = result.Stat;
        return text.Append(
            CultureInfo.InvariantCulture,
            $"{stat.Czxid:x} {stat.Mzxid:x} {stat.Pzxid:x} {stat.Mtime} v{stat.Version} {stat.EphemeralOwner:x}; ");
    }
}
