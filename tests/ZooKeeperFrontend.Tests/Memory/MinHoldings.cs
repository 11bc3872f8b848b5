namespace Coordination.ZooKeeperFrontend.Tests.Memory;

/// <summary>What the accounts must count at least, for each row of <see cref="HeapAccountTests"/>.</summary>
/// <remarks>Without these bounds, a row would pass if its load held nothing, or if the allowance for pools hid what it holds.
/// A bound is about a quarter of the lowest figure that the test prints, because the timing decides how much clients hold.
/// It is 0 where a row hardly grows in that way: a watch, for example, does not grow with the size of the value.</remarks>
internal static class MinHoldings
{
    private static readonly Dictionary<string, (int Count, int Size, int Path, int Clients)> s_megabytes = new()
    {
        ["ACLs"] = (13, 10, 8, 3),
        ["backups"] = (9, 10, 10, 12),
        ["change streams"] = (16, 0, 17, 2),
        ["connection grains"] = (2, 17, 18, 12),
        ["connections"] = (7, 0, 7, 17),
        ["direct lists"] = (10, 0, 53, 27),
        ["direct reads"] = (0, 2, 2, 0),
        ["ephemerals"] = (9, 10, 8, 4),
        ["events"] = (5, 0, 8, 1),
        ["events of subscriptions"] = (2, 0, 0, 1),
        ["history"] = (26, 21, 35, 66),
        ["HTTP events"] = (2, 9, 9, 13),
        ["HTTP history"] = (2, 56, 18, 23),
        ["HTTP replays"] = (26, 26, 25, 34),
        ["HTTP responses"] = (0, 69, 15, 0),
        ["logins"] = (8, 1, 22, 27),
        ["multiReads"] = (2, 10, 0, 27),
        ["pages"] = (6, 1, 9, 28),
        ["persistent watches"] = (33, 0, 8, 10),
        ["queued calls of a session"] = (10, 11, 18, 22),
        ["replays"] = (1, 5, 9, 33),
        ["responses"] = (0, 10, 0, 23),
        ["rows of the log grain"] = (8, 10, 17, 3),
        ["samples of top"] = (0, 0, 0, 0),
        ["stored responses"] = (10, 0, 8, 1),
        ["subscriptions"] = (7, 0, 8, 4),
        ["unsent lists"] = (6, 0, 8, 1),
        ["updates"] = (1, 17, 17, 9),
        ["uploads"] = (7, 10, 14, 10),
        ["waiting creates"] = (20, 9, 72, 18),
        ["waiting multis"] = (19, 7, 21, 8),
        ["waiting numbers"] = (10, 22, 11, 23),
        ["waiting sessions"] = (20, 11, 18, 20),
        ["watches"] = (12, 0, 8, 5),
        ["znodes"] = (9, 10, 8, 2),
    };

    /// <summary>Returns the bound in bytes.</summary>
    public static long Of(string row, string growth)
    {
        var bounds = s_megabytes[row];
        long megabytes = growth switch
        {
            "count" => bounds.Count,
            "size" => bounds.Size,
            "path" => bounds.Path,
            "clients" => bounds.Clients,
            _ => throw new ArgumentException($"unknown growth '{growth}'", nameof(growth)),
        };
        return megabytes << 20;
    }
}
