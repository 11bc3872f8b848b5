using System.Globalization;
using System.Text;
using Coordination.Engine.Tree;

namespace Coordination.Simulation.Tests.Clusters.Checking;

/// <summary>Formats the response to a read as text.</summary>
internal static class ZnodeView
{
    /// <summary>Its data and its Stat; empty if the znode does not exist.</summary>
    public static string DataOf(Znode? node) =>
        node is null ? string.Empty : $"{Encoding.UTF8.GetString(node.Data)} {StatOf(node)}";

    /// <summary>Its children and its Stat; empty if the znode does not exist.</summary>
    public static string ChildrenOf(Znode? node)
    {
        if (node is null)
            return string.Empty;
        var text = new StringBuilder();
        foreach (var child in node.Children)
            text.Append(Encoding.UTF8.GetString(child.Name)).Append(' ');
        return text.Append("| ").Append(StatOf(node)).ToString();
    }

    /// <summary>Returns the names of the children in the result of <see cref="ChildrenOf"/>.</summary>
    public static string[] NamesIn(string children) =>
        children.Split('|')[0].Split(' ', StringSplitOptions.RemoveEmptyEntries);

    private static string StatOf(Znode node)
    {
        var stat = node.Stat;
        return string.Create(
            CultureInfo.InvariantCulture,
            $"{stat.Czxid:x} {stat.Mzxid:x} {stat.Pzxid:x} {stat.Ctime} {stat.Mtime} v{stat.Version} c{stat.Cversion} "
            + $"{stat.EphemeralOwner:x} {stat.NumChildren}");
    }
}
