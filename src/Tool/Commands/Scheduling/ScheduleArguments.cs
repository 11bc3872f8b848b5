using System.CommandLine;
using Coordination.Client.Hosting;

namespace Coordination.Tool.Commands.Scheduling;

/// <summary>The expression and the time zone of a schedule.</summary>
internal sealed class ScheduleArguments
{
    public Argument<string> Expression { get; } = new("EXPRESSION")
    {
        Description = "a cron expression in quotes: 5 fields, 6 with the second first, or a macro such as @daily. "
            + "It can begin with its dialect: cronos:, crontab:, quartz:, spring: or eventbridge:",
    };

    public Option<string> TimeZone { get; } = new("--time-zone")
    {
        Description = "the time zone of the expression, such as Europe/Berlin [default: UTC]",
        HelpName = "ZONE",
    };

    /// <exception cref="ToolException">The expression or the zone is invalid.</exception>
    public CronSchedule Read(ParseResult arguments)
    {
        try
        {
            var zone = arguments.GetValue(TimeZone) is { } id ? CronSchedule.FindTimeZone(id) : null;
            return CronSchedule.Parse(arguments.GetValue(Expression)!, zone);
        }
        catch (Exception exception) when (exception is FormatException or TimeZoneNotFoundException)
        {
            throw new ToolException(ExitCode.Usage, exception.Message);
        }
    }
}
