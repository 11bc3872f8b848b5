namespace Coordination.Hosting.Options;

/// <summary>Enables a regular task: <c>true</c> with its usual interval, or a time with that one.</summary>
internal sealed class IntervalFlagOption(string name, int usual, int min, int max) : Option(name)
{
    /// <returns>Null if the task is disabled. By default, it is enabled.</returns>
    public TimeSpan? Read(IConfiguration values)
    {
        string text = Text(values) ?? "true";
        if (FlagOption.Parse(text) is { } isEnabled)
            return isEnabled ? TimeSpan.FromMilliseconds(usual) : null;
        try
        {
            return TimeSpan.FromMilliseconds(new MillisecondsOption(Name, usual, min, max).Read(values));
        }
        catch (OptionException)
        {
            throw Invalid(text, $"true, false, or a time from {min} to {max} ms");
        }
    }

    /// <summary>Whether the task is enabled explicitly, and not only by default.</summary>
    public bool IsRequested(IConfiguration values) => Text(values) is not null && Read(values) is not null;

    public override void Check(IConfiguration values) => Read(values);
}
