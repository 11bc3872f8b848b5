using Coordination.Inspection.Control;

namespace Coordination.Hosting.Activity;

/// <summary>Adds up the rows of the same client or path, which come from one silo or from several, and keeps the busiest.</summary>
internal static class TopRanking
{
    public static Rates Sum(IEnumerable<Rates> rates) => rates.Aggregate(Rates.Zero, static (sum, next) => sum + next);

    public static List<BusyClient> Clients(IEnumerable<BusyClient> rows, TopOrder by, int limit) =>
    [
        .. Rank(rows, static row => KeyOf(row.Client), static row => row.Rates, by, limit).Select(group =>
        {
            var (main, share) = FindMain(group, static row => row.Path, row => row.Rates.Of(by) * row.PathShare, by);
            return new BusyClient(group.Rows.MaxBy(row => row.Rates.Of(by))!.Client, group.Sum, main?.Path, share);
        }),
    ];

    public static List<BusyPath> Paths(IEnumerable<BusyPath> rows, TopOrder by, int limit) =>
    [
        .. Rank(rows, static row => row.Path, static row => row.Rates, by, limit).Select(group =>
        {
            var (main, share) = FindMain(group, static row => KeyOf(row.Client), row => row.Rates.Of(by) * row.ClientShare, by);
            return new BusyPath(group.Rows[0].Path, group.Sum, main?.Client, share);
        }),
    ];

    private static string? KeyOf(TopClient? client) =>
        client is null ? null : client.Session ?? $"{client.Address} {client.Server} {string.Join(' ', client.Identities)}";

    private static IEnumerable<(T[] Rows, Rates Sum)> Rank<T>(
        IEnumerable<T> rows, Func<T, string?> key, Func<T, Rates> rates, TopOrder by, int limit) => rows
        .GroupBy(key).Select(group => (Rows: group.ToArray(), Sum: Sum(group.Select(rates))))
        .Where(group => group.Sum.Of(by) > 0).OrderByDescending(group => group.Sum.Of(by)).Take(limit);

    // A row of the path with the largest share of a client's load, or the reverse.
    private static (T? Row, double Share) FindMain<T>(
        (T[] Rows, Rates Sum) group, Func<T, string?> key, Func<T, double> load, TopOrder by)
        where T : class =>
        group.Rows.Where(row => key(row) is not null && load(row) > 0).GroupBy(key)
            .Select(rows => (Row: rows.First(), Share: Math.Min(1, rows.Sum(load) / group.Sum.Of(by))))
            .OrderByDescending(static main => main.Share).FirstOrDefault();
}
