using System.IO.Enumeration;
using System.Text.RegularExpressions;
using Coordination.Inspection.Trees;

namespace Coordination.Inspection.Searching;

/// <summary>What <c>find</c> and the console search for in the names and the Stats of znodes.</summary>
internal sealed record ZnodeFilter
{
    /// <summary>The name, in which * stands for any text and ? for one character; null for any name.</summary>
    public string? Name { get; init; }

    public bool IgnoresCase { get; init; }

    public bool IsEphemeral { get; init; }

    public int MinSize { get; init; }

    /// <summary>The earliest time of the last change of the data, in milliseconds since 1970.</summary>
    public double ModifiedSince { get; init; }

    /// <summary>Matches the names that contain a text in any case.</summary>
    public static ZnodeFilter ContainingName(string text) =>
        new() { Name = $"*{Regex.Replace(text, @"[*?\\]", @"\$0")}*", IgnoresCase = true };

    /// <summary>Whether a znode meets all conditions. Without its Stat, only its name can match.</summary>
    public bool Matches(TreeZnode znode)
    {
        var stat = znode.Stat.GetValueOrDefault();
        return (Name is null || FileSystemName.MatchesSimpleExpression(Name, Paths.Name(znode.Path), IgnoresCase))
            && (!IsEphemeral || stat.EphemeralOwner != 0) && stat.DataLength >= MinSize && stat.Mtime >= ModifiedSince;
    }
}
