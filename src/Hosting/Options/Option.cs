using System.Globalization;
using Coordination.Inspection.Times;
using System.Net;

namespace Coordination.Hosting.Options;

/// <summary>An option of the silo, such as <c>--client-port</c>. By itself, its value is text.</summary>
internal class Option(string name)
{
    public string Name => name;

    /// <summary>ZooKeeper's name, unless it is only another spelling of <see cref="Name"/>.</summary>
    public string? ZooKeeperName { get; init; }

    /// <summary>Returns the value; null if the option is not set.</summary>
    public string? Text(IConfiguration values) => values[name] is { Length: > 0 } text ? text : null;

    /// <exception cref="OptionException">The value is invalid.</exception>
    public virtual void Check(IConfiguration values)
    {
    }

    public OptionException Invalid(string value, string expected) => new($"{this} is {value}, but must be {expected}");

    public override string ToString() => $"--{name}";
}

/// <summary>A number. Its default can depend on other options.</summary>
internal class NumberOption(string name, Func<IConfiguration, int> defaultValue, int min, int max) : Option(name)
{
    public NumberOption(string name, int defaultValue, int min, int max)
        : this(name, _ => defaultValue, min, max)
    {
    }

    /// <summary>Whether -1 selects the default, as in ZooKeeper.</summary>
    public bool MinusOneIsDefault { get; init; }

    /// <summary>Whether a negative number means no limit, like 0, as in ZooKeeper.</summary>
    public bool NegativeIsZero { get; init; }

    /// <summary>Returns the accepted number that is nearest to <paramref name="number"/>.</summary>
    public long Nearest(long number) =>
        (MinusOneIsDefault && number == -1) || (NegativeIsZero && number is < 0 and >= int.MinValue)
            ? number
            : Math.Clamp(number, min, max);

    public int Read(IConfiguration values) => Read(values, min);

    public int Read(IConfiguration values, int min)
    {
        int otherwise = defaultValue(values);
        if (Text(values) is not { } text || (MinusOneIsDefault && text == "-1"))
            return otherwise;
        bool isNumber = text is ['0', 'x' or 'X', .. var hex]
            ? int.TryParse(hex, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out int number) && number >= 0
            : int.TryParse(text, out number) || TryParseWithUnit(text, out number);
        if (NegativeIsZero)
            number = Math.Max(0, number);
        return isNumber && number >= min && number <= max
            ? number
            : throw Invalid(text, $"a number from {min} to {max}; the default is {otherwise}");
    }

    public override void Check(IConfiguration values) => Read(values);

    protected virtual bool TryParseWithUnit(string text, out int number)
    {
        number = 0;
        return false;
    }
}

internal sealed class MillisecondsOption(string name, Func<IConfiguration, int> defaultValue, int min, int max)
    : NumberOption(name, defaultValue, min, max)
{
    public MillisecondsOption(string name, int defaultValue, int min, int max)
        : this(name, _ => defaultValue, min, max)
    {
    }

    /// <summary>A smaller number without a unit is an error, because its author has probably meant seconds.</summary>
    public int MinBareNumber { get; init; }

    public override void Check(IConfiguration values)
    {
        if (Text(values) is { } text && int.TryParse(text, out int number) && number >= 0 && number < MinBareNumber)
            throw Invalid(text, $"at least {MinBareNumber} milliseconds, or a time with a unit, such as {text}s");
        base.Check(values);
    }

    protected override bool TryParseWithUnit(string text, out int number)
    {
        bool isValid = DurationText.TryParseMilliseconds(text, out double milliseconds) && milliseconds <= int.MaxValue;
        number = isValid ? (int)Math.Round(milliseconds) : 0;
        return isValid;
    }
}

internal sealed class MegabytesOption(string name, Func<IConfiguration, int> defaultValue, int min, int max)
    : NumberOption(name, defaultValue, min, max);

internal sealed class FlagOption(string name, bool defaultValue) : Option(name)
{
    /// <summary>Returns null if the text is no flag.</summary>
    public static bool? Parse(string text) => text.ToLowerInvariant() switch
    {
        "true" or "yes" or "on" or "1" => true,
        "false" or "no" or "off" or "0" => false,
        _ => null,
    };

    public bool Read(IConfiguration values) =>
        Text(values) is not { } text ? defaultValue : Parse(text) ?? throw Invalid(text.ToLowerInvariant(), "true or false");

    public override void Check(IConfiguration values) => Read(values);
}

/// <summary>An IP address; by default, that of another option or of the loopback interface.</summary>
internal sealed class AddressOption(string name, Func<IConfiguration, IPAddress>? fallback = null) : Option(name)
{
    public IPAddress Read(IConfiguration values) =>
        Text(values) is not { } text ? fallback?.Invoke(values) ?? IPAddress.Loopback
        : IPAddress.TryParse(text, out var address) ? address
        : throw Invalid(text, "an IP address, such as 127.0.0.1 or 0.0.0.0");

    public override void Check(IConfiguration values) => Read(values);
}

/// <summary>Values that are separated by commas. The default can depend on other options.</summary>
internal sealed class ListOption(string name, Func<IConfiguration, string> defaultValue) : Option(name)
{
    public ListOption(string name)
        : this(name, static _ => "")
    {
    }

    public HashSet<string> Read(IConfiguration values) =>
        (values[Name] ?? defaultValue(values)).Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)
            .ToHashSet();
}

/// <summary>An option cannot be used; the message is for the operator.</summary>
internal sealed class OptionException(string message) : Exception(message);
