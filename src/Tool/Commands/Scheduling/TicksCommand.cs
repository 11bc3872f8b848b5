using System.CommandLine;
using System.Globalization;
using Coordination.Tool.Commands.Operating;
using Coordination.Tool.Output;

namespace Coordination.Tool.Commands.Scheduling;

/// <summary><c>ticks</c>: prints the next times of a cron expression. It needs no server.</summary>
internal sealed class TicksCommand
{
    private const int MaxCount = 10_000;

    private readonly ScheduleArguments _schedule = new();
    private readonly Option<int> _count = new("--count")
    {
        Description = "the number of ticks",
        HelpName = "N",
        DefaultValueFactory = static _ => 5,
    };

    public static Command Create()
    {
        var ticks = new TicksCommand();
        var command = new Command("ticks", "Print the next times of a cron expression, without a server.")
        {
            ticks._schedule.Expression, ticks._schedule.TimeZone, ticks._count,
        };
        CommandScope.SetAction(command, ticks.RunAsync);
        return command;
    }

    private Task RunAsync(CommandScope scope)
    {
        var schedule = _schedule.Read(scope.Arguments);
        int count = scope.Arguments.GetValue(_count);
        if (count is < 1 or > MaxCount)
            throw new ToolException(ExitCode.Usage, $"--count needs a number from 1 to {MaxCount}");
        if (schedule.Warning is { } warning)
            Messages.Warning(warning);
        var ticks = new List<NextTickJson>();
        for (var after = DateTimeOffset.UtcNow; ticks.Count < count && schedule.GetNextTick(after) is { } tick; after = tick)
        {
            string local = TimeZoneInfo.ConvertTime(tick, schedule.TimeZone)
                .ToString("ddd yyyy-MM-dd HH:mm:ss zzz", CultureInfo.InvariantCulture);
            ticks.Add(new NextTickJson(ZnodeText.Time(tick.ToUnixTimeMilliseconds()), local));
        }
        if (ticks.Count == 0)
            Messages.Warning("the expression has no tick in the future");
        if (scope.IsJson)
            JsonOutput.WriteList(ticks);
        else if (ticks.Count > 0)
            ClientTable.Write(["LOCAL", "TICK"], [.. ticks.Select(static one => ((string[])[one.Local, one.Tick], (string?)null))]);
        return Task.CompletedTask;
    }
}
