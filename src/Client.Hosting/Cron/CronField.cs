using System.Globalization;

namespace Coordination.Client.Hosting.Cron;

/// <summary>A field of an expression. It expands ranges and steps into numbers, because the dialects and Cronos count them
/// differently.</summary>
/// <param name="Name">For errors.</param>
/// <param name="First">The lowest value.</param>
/// <param name="Last">The highest value.</param>
/// <param name="Names">The names of the values, from the lowest on.</param>
internal sealed record CronField(string Name, int First, int Last, params string[] Names)
{
    private static readonly string[] s_days = ["SUN", "MON", "TUE", "WED", "THU", "FRI", "SAT"];

    public static CronField Second { get; } = new("second", 0, 59);

    public static CronField Minute { get; } = new("minute", 0, 59);

    public static CronField Hour { get; } = new("hour", 0, 23);

    public static CronField Day { get; } = new("day of the month", 1, 31);

    public static CronField Month { get; } =
        new("month", 1, 12, "JAN", "FEB", "MAR", "APR", "MAY", "JUN", "JUL", "AUG", "SEP", "OCT", "NOV", "DEC");

    public static CronField Weekday { get; } = new("day of the week", 0, 7, s_days);

    /// <summary>SUN is 7, and 7 at the start of a range is 0.</summary>
    public static CronField SpringWeekday { get; } = Weekday with { Start = 1 };

    public static CronField QuartzWeekday { get; } = new("day of the week", 1, 7, s_days);

    public static CronField Year { get; } = new("year", 1970, 2199);

    /// <summary>The value from which the steps of <c>*</c> count.</summary>
    public int Start { get; init; } = First;

    /// <summary>Reads a list of values, ranges and steps.</summary>
    /// <param name="text">In upper case.</param>
    /// <param name="isQuartz">Whether a range can wrap around, and a step can be 0 or lack its start.</param>
    /// <exception cref="FormatException">The text is invalid.</exception>
    public int[] Expand(string text, bool isQuartz) =>
        [.. text.Split(',').SelectMany(item => ExpandItem(item, isQuartz)).Distinct().Order()];

    /// <exception cref="FormatException">The text is no value of this field.</exception>
    public int ReadValue(string text)
    {
        if (text == "SUN" && this == SpringWeekday)
            return Last;
        int value = Array.IndexOf(Names, text) is >= 0 and var index ? First + index : ReadNumber(text);
        return value >= First && value <= Last
            ? value
            : throw new FormatException($"the {Name} must be from {First} to {Last}, but is '{text}'");
    }

    /// <returns>-1 if the text is no number.</returns>
    private static int ReadNumber(string text) =>
        int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out int number) ? number : -1;

    private IEnumerable<int> ExpandItem(string item, bool isQuartz)
    {
        string[] parts = item.Split('/', 2);
        int step = parts is [_, var stepText] ? ReadNumber(stepText) : 1;
        if (step < (isQuartz ? 0 : 1))
            throw new FormatException($"the step of the {Name} must be a positive number, but is '{parts[1]}'");
        var (from, to) = parts[0].Split('-', 2) switch
        {
            ["*"] => (Start, Last),
            [""] when isQuartz && parts.Length == 2 => (Start, Last),
            [var low, var high] when this == SpringWeekday => (ReadValue(low) % Last, ReadValue(high)),
            [var low, var high] => (ReadValue(low), ReadValue(high)),
            _ => (ReadValue(parts[0]), parts.Length == 2 ? Last : ReadValue(parts[0])),
        };
        // Sunday is both 0 and 7.
        if (from > to && Names == s_days && First == 0)
            (from, to) = from == Last ? (0, to) : (from, to == 0 ? Last : to);
        if (from > to && (!isQuartz || this == Year))
            throw new FormatException($"the range {parts[0]} of the {Name} ends before it begins");
        int size = Last - First + 1, length = (to - from + size) % size;
        return Enumerable.Range(0, step == 0 ? 1 : (length / step) + 1).Select(i => First + ((from - First + (i * step)) % size));
    }
}
