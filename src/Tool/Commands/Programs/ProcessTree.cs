using System.Globalization;

namespace Coordination.Tool.Commands.Programs;

/// <summary>The descendants of this process, as Linux lists them in <c>/proc</c>.</summary>
internal static class ProcessTree
{
    // As numbered in proc(5), less the two fields up to the name.
    private const int StateField = 0;
    private const int ParentField = 1;

    /// <summary>The ids of the running processes below this process.</summary>
    /// <param name="includes">Whether a child of this process is listed, with everything below it.</param>
    public static List<int> Descendants(Func<int, bool> includes)
    {
        var children = Directory.EnumerateDirectories("/proc")
            .Select(static folder => int.TryParse(Path.GetFileName(folder), CultureInfo.InvariantCulture, out int id) ? id : 0)
            .Where(static id => id != 0).ToLookup(ParentOf);
        var descendants = children[Environment.ProcessId].Where(includes).ToList();
        for (int i = 0; i < descendants.Count; i++)
            descendants.AddRange(children[descendants[i]]);
        return descendants;
    }

    /// <summary>Reads the parent of a process; null if the process has ended.</summary>
    private static int? ParentOf(int id)
    {
        try
        {
            string stat = File.ReadAllText($"/proc/{id.ToString(CultureInfo.InvariantCulture)}/stat");
            // The name is in parentheses, and may contain spaces and parentheses.
            string[] fields = stat[(stat.LastIndexOf(')') + 2)..].Split(' ');
            return fields[StateField] is "Z" or "X" ? null : int.Parse(fields[ParentField], CultureInfo.InvariantCulture);
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }
}
