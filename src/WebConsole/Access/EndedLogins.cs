namespace Coordination.WebConsole.Access;

/// <summary>The logins that their users have ended on this server. The user and the end of the cookie, in seconds since 1970,
/// identify a login.</summary>
internal sealed class EndedLogins
{
    private const int MaxPerUser = 1000;
    private const int MaxExtraSeconds = 600;

    // Only verified users have an entry, so the configuration bounds their number.
    private readonly Dictionary<string, OfUser> _byUser = [];

    /// <summary>Returns an end from a time on that no other login of the user has, so that a logout ends only one login.</summary>
    public long ChooseEnd(ConsoleUser user, long due)
    {
        lock (_byUser)
        {
            var logins = Of(user);
            // A script that logs in all the time must not get ever longer logins.
            long end = Math.Clamp(logins.LastEnd + 1, due, due + MaxExtraSeconds);
            logins.LastEnd = end;
            while (logins.Ended.Contains(end))
                end++;
            return end;
        }
    }

    public void Add(ConsoleUser user, long end)
    {
        lock (_byUser)
        {
            var logins = Of(user);
            logins.Ended.Add(end);
            if (logins.Ended.Count <= MaxPerUser)
                return;
            logins.AllEndedUntil = logins.Ended.Min;
            logins.Ended.Remove(logins.Ended.Min);
        }
    }

    public bool Contains(ConsoleUser user, long end)
    {
        lock (_byUser)
            return _byUser.TryGetValue($"{user}", out var logins) && (end <= logins.AllEndedUntil || logins.Ended.Contains(end));
    }

    private OfUser Of(ConsoleUser user) => _byUser.GetValueOrDefault($"{user}") ?? (_byUser[$"{user}"] = new OfUser());

    private sealed class OfUser
    {
        public SortedSet<long> Ended { get; } = [];

        /// <summary>Replaces the oldest entries when there are too many. It also ends all other logins of that age.</summary>
        public long AllEndedUntil { get; set; }

        public long LastEnd { get; set; }
    }
}
