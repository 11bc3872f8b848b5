using System.Text.RegularExpressions;

namespace Aspire.Hosting;

/// <summary>Resolves relative paths in a silo's options against the AppHost's folder, in which the silo does not run.</summary>
internal static partial class PathOptions
{
    public static void Resolve(Dictionary<string, object> variables, string folder)
    {
        foreach (var (name, value) in variables.ToList())
        {
            if (value is string path && PathOption().IsMatch(name))
                variables[name] = Resolve(path, folder);
        }
    }

    public static void Resolve(IList<object> arguments, string folder)
    {
        for (int index = 0; index < arguments.Count; index++)
        {
            if (arguments[index] is not string argument)
                continue;
            string[] parts = argument.Split('=', 2);
            if (!argument.StartsWith('-') || !PathOption().IsMatch(parts[0]))
                continue;
            if (parts.Length == 2)
                arguments[index] = $"{parts[0]}={Resolve(parts[1], folder)}";
            else if (arguments.ElementAtOrDefault(index + 1) is string path and not ['-', '-', ..])
                arguments[index + 1] = Resolve(path, folder);
        }
    }

    // An empty value turns an option off.
    private static string Resolve(string path, string folder) => path.Length == 0 ? path : Path.Combine(folder, path);

    [GeneratedRegex(
        "^(--|COORDINATION_).*(dir|file|cfg|program|keytab|tls.?(certificate|key|key.?store|trust))$", RegexOptions.IgnoreCase)]
    private static partial Regex PathOption();
}
