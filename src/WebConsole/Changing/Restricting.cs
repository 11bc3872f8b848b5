using System.Globalization;
using Coordination.Inspection.Control;
using Coordination.Inspection.Times;
using static Microsoft.AspNetCore.Http.StatusCodes;

namespace Coordination.WebConsole.Changing;

/// <summary>Lists and changes the restrictions of clients. The silo checks the user, and writes the audit log.</summary>
internal static class Restricting
{
    public static Task<RestrictionList> ListAsync(ConsoleRequest request) => SendAsync(request, new RestrictionChange());

    /// <summary>Reads a new restriction.</summary>
    /// <param name="client">The login or the address.</param>
    /// <param name="rate">The requests per second; null for a block.</param>
    /// <param name="duration">How long it lasts.</param>
    public static RestrictionChange Read(string client, string? rate, string duration)
    {
        int number = 0;
        if (rate is not null && (!int.TryParse(rate.Trim(), NumberStyles.None, CultureInfo.InvariantCulture, out number)
            || number is 0 or > Restriction.MaxRate))
        {
            throw new ConsoleException(Status400BadRequest, $"The rate needs a number from 1 to {Restriction.MaxRate}.");
        }
        if (!DurationText.TryParseSeconds(duration.Trim(), out double seconds) || seconds is < 1 or > Restriction.MaxSeconds)
            throw new ConsoleException(Status400BadRequest, "The duration must be from 1 s to 30 days, such as 10m.");
        return new RestrictionChange(Parse(client), number, (int)Math.Ceiling(seconds));
    }

    public static Task<RestrictionList> LiftAsync(ConsoleRequest request, string client) =>
        SendAsync(request, new RestrictionChange(Parse(client)));

    private static string Parse(string client) => Restriction.ParseClient(client)
        ?? throw new ConsoleException(Status400BadRequest, $"The client is not valid. {Restriction.Forms}");

    public static async Task<RestrictionList> SendAsync(ConsoleRequest request, RestrictionChange change)
    {
        request.RequireSilo("can restrict clients");
        var client = await request.GetClientAsync();
        try
        {
            var list = await client.SendAsync(new RestrictRequest(change), request.Token);
            return list.Rejection is { } rejection
                ? throw new ConsoleException(
                    change.Seconds == 0 ? Status404NotFound : Status409Conflict, $"Nothing has changed: {rejection}.")
                : list;
        }
        catch (CoordinationException e) when (Describe(e.Code) is { } failure)
        {
            throw failure;
        }
    }

    private static ConsoleException? Describe(ErrorCode? error) => error switch
    {
        ErrorCode.NoAuth => ConsoleException.NeedsAdministrator("restrict clients"),
        ErrorCode.OperationTimeout => new(Status503ServiceUnavailable, "The log does not respond. A change may still be made."),
        ErrorCode.SystemError => new(Status503ServiceUnavailable, "The silo cannot write the log, so nothing has changed."),
        _ => null,
    };
}
