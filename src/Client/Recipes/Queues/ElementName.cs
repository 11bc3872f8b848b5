using System.Globalization;
using static System.FormattableString;

namespace Coordination.Client.Recipes;

/// <summary>The names of elements, which are Curator's. Their byte order is the order of the queue, until the counter
/// overflows.</summary>
/// <remarks>An element that waits for a retry has the name of a delayed one: <c>queue-|TIME|ATTEMPTS~PRIORITY~ID_SINCE_COUNTER</c>.
/// One that was put back begins like a new one: <c>queue-PRIORITYPOSITION~PRIORITY~ID__COUNTER</c>. A stored name can have only
/// the counter after the second tilde.</remarks>
internal static class ElementName
{
    internal const string Prefix = "queue-";

    /// <summary>Follows the names of all elements without a delay, and precedes the others.</summary>
    internal const string FirstDelayed = Prefix + "|";

    /// <summary>Follows the names of all elements.</summary>
    internal const string End = Prefix + "}";

    private const int CounterLength = 10;
    private const int PriorityLength = 9;

    // Times from 2004 to 2527 have eleven digits. Others are padded or limited, so that they sort correctly.
    private const long MaxTime = 0xFFF_FFFF_FFFF;

    /// <summary>The part of a name for a priority.</summary>
    internal static string Priority(int priority) => Invariant($"{(priority >= 0 ? 1 : 0)}{(uint)priority:X8}");

    internal static string Delayed(DateTimeOffset time) =>
        Invariant($"{FirstDelayed}{Math.Clamp(time.ToUnixTimeMilliseconds(), 0, MaxTime):X11}|");

    internal static string Retry(string name, long ctime, DateTimeOffset time, int attempts, Guid id) =>
        Invariant($"{Delayed(time)}{attempts}~{PriorityOf(name)}~{id:n}_{DueSince(name, ctime):X}_");

    /// <summary>The server can only append its counter, but the id must not decide the order. So the expected counter comes
    /// first.</summary>
    internal static string PutBack(string priority, long position, Guid id) =>
        Invariant($"{Prefix}{priority}{position:D10}~{priority}~{id:n}__");

    /// <summary>A name with the same place in the order that keeps an id, for an element that gets a new znode. The first
    /// underscore keeps the counter of a delayed element from being read as its attempts.</summary>
    internal static string WithId(string name, Guid id) => $"{name}_~{PriorityOf(name)}~{id:n}__{name[CounterStart(name)..]}";

    internal static bool IsName(ReadOnlySpan<char> name) => name.Length >= Prefix.Length + CounterLength
        && name.StartsWith(Prefix, StringComparison.Ordinal)
        && (!name[^CounterLength..].ContainsAnyExceptInRange('0', '9') || HasOverflowed(name));

    /// <summary>Whether the counter is negative. Such a name sorts before older ones with the same priority.</summary>
    internal static bool HasOverflowed(ReadOnlySpan<char> name)
    {
        int sign = name.LastIndexOfAnyExceptInRange('0', '9');
        return sign >= Prefix.Length && name[sign] == '-' && name.Length - sign is CounterLength or CounterLength + 1;
    }

    /// <summary>Returns the order of a queue with these elements, apart from their times.</summary>
    internal static IComparer<string> OrderOf(IEnumerable<string> names)
    {
        if (names.FirstOrDefault(static name => HasOverflowed(name)) is not { } overflowed)
            return StringComparer.Ordinal;
        int origin = CounterOf(overflowed);
        return Comparer<string>.Create((one, other) =>
        {
            int byPriority = string.CompareOrdinal(PriorityOf(one), PriorityOf(other));
            return byPriority != 0 ? byPriority : unchecked((CounterOf(one) - origin).CompareTo(CounterOf(other) - origin));
        });
    }

    internal static bool IsPriority(string text) => text.Length <= PriorityLength && text.All(char.IsAsciiHexDigit);

    /// <returns>Null if this is the first znode of the element.</returns>
    internal static Guid? IdOf(string name) =>
        KeptParts(name) is [var text, _, _] && Guid.TryParseExact(text, "N", out var id) ? id : null;

    /// <summary>When the first attempt was due, in milliseconds since 1970.</summary>
    internal static long DueSince(string name, long ctime)
    {
        if (KeptParts(name) is [_, var digits, _]
            && long.TryParse(digits, NumberStyles.HexNumber, CultureInfo.InvariantCulture, out long since))
        {
            return Math.Max(0, Math.Min(since, ctime));
        }
        return AttemptsOf(name) > 0 ? ctime : Math.Max(ctime, TimeOf(name));
    }

    /// <summary>The result of <see cref="Priority"/> in a name; empty if it has none.</summary>
    internal static string PriorityOf(string name) => name.Split('~') is [_, var kept, _] ? kept
        : CounterStart(name) == Prefix.Length + PriorityLength && name[Prefix.Length] != '|'
            ? name.Substring(Prefix.Length, PriorityLength)
            : "";

    /// <summary>The attempts before the element got this name.</summary>
    internal static int AttemptsOf(string name) => name[(name.LastIndexOf('|') + 1)..].Split('~') is [var number, _, _]
        && int.TryParse(number, NumberStyles.None, CultureInfo.InvariantCulture, out int attempts) ? attempts : 0;

    /// <summary>When the element can be taken, in milliseconds since 1970.</summary>
    internal static long TimeOf(string name) => name.Split('|') is [_, var digits, _]
        && long.TryParse(digits, NumberStyles.HexNumber, CultureInfo.InvariantCulture, out long time) ? time : 0;

    internal static int CounterOf(string name) =>
        int.TryParse(name.AsSpan(CounterStart(name)), CultureInfo.InvariantCulture, out int counter) ? counter : 0;

    private static int CounterStart(string name) =>
        HasOverflowed(name) ? name.LastIndexOf('-') : Math.Max(0, name.Length - CounterLength);

    private static string[] KeptParts(string name) => name.Split('~') is [_, _, var rest] ? rest.Split('_') : [];
}
