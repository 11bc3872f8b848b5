using System.Globalization;

namespace Coordination.Client.Recipes;

/// <summary>The names of contenders, in Curator's format: <c>_c_GUID-lock-0000000007</c>.</summary>
/// <remarks>The protected prefix, which contains the GUID, identifies a znode if the response to its creation is lost.</remarks>
internal static class SequentialName
{
    private const string PrefixStart = "_c_";
    private const int NumberLength = 10;

    private const int GuidLength = 36;

    internal static string NewProtectedPrefix() => ProtectedPrefix(Guid.NewGuid());

    internal static string ProtectedPrefix(Guid guid) => $"{PrefixStart}{guid:d}-";

    /// <summary>Returns the protected prefix of a name.</summary>
    internal static string ProtectedPrefixOf(string name) => name[..(PrefixStart.Length + GuidLength + 1)];

    /// <summary>Returns the GUID in a protected prefix.</summary>
    internal static string GuidOf(string protectedPrefix) => protectedPrefix.Substring(PrefixStart.Length, GuidLength);

    /// <summary>Parses the counter at the end of a name.</summary>
    /// <remarks>After 2^31 creates the counter is negative, and has up to eleven characters with its sign. The prefixes of recipes
    /// end with a hyphen or an underscore, so a hyphen after one of those is the sign.</remarks>
    /// <returns>False if there is none, and the name is not a contender.</returns>
    internal static bool TryGetNumber(string name, out int number)
    {
        number = 0;
        if (name.Length < NumberLength)
            return false;
        bool hasLongSuffix = name.AsSpan(..^NumberLength) is [.., '-' or '_', '-'] && name[^NumberLength] is '1' or '2';
        var suffix = name.AsSpan(^(hasLongSuffix ? NumberLength + 1 : NumberLength));
        return int.TryParse(suffix, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out number);
    }

    /// <summary>Returns the contenders in order, if their counters differ by less than 2^31. Mutual exclusion needs a
    /// <see cref="ContenderPlace"/> instead.</summary>
    internal static List<string> Sort(IEnumerable<string> names)
    {
        var numbered = new List<(int Distance, string Name)>();
        int? origin = null;
        foreach (string name in names)
        {
            if (!TryGetNumber(name, out int number))
                continue;
            origin ??= number;
            numbered.Add((unchecked(number - origin.Value), name));
        }
        numbered.Sort(static (one, other) => one.Distance != other.Distance
            ? one.Distance.CompareTo(other.Distance) : string.CompareOrdinal(one.Name, other.Name));
        return numbered.ConvertAll(static member => member.Name);
    }
}
