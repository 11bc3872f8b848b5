using System.Globalization;

namespace Coordination.Inspection.Activity;

/// <summary>Formats estimates for people.</summary>
internal static class RateText
{
    public static string Of(double rate) =>
        rate.ToString(rate switch { < 1 => "0.##", < 10 => "0.#", _ => "N0" }, CultureInfo.InvariantCulture);

    public static string Percent(double share) => share.ToString(share < 0.1 ? "0.# %" : "0 %", CultureInfo.InvariantCulture);
}
