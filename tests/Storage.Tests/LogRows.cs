using System.Text;
using Coordination.Storage.Sqlite;

namespace Coordination.Storage.Tests;

internal static class LogRows
{
    public static byte[] Body(string text) => Encoding.UTF8.GetBytes(text);

    /// <summary>Creates the next row, with the next two zxids.</summary>
    public static LogRow After(LogTail tail, ReadOnlyMemory<byte> body) =>
        tail.Next(tail.LastZxid + 1, tail.LastZxid + 2, body);

    public static LogRow After(LogTail tail, string body) => After(tail, Body(body));

    /// <summary>Creates consecutive rows.</summary>
    public static LogRow[] Chain(LogTail tail, params string[] bodies)
    {
        var rows = new LogRow[bodies.Length];
        for (int i = 0; i < rows.Length; i++)
            rows[i] = After(i == 0 ? tail : rows[i - 1].AsTail(), bodies[i]);
        return rows;
    }

    public static async Task<LogTail> AppendAsync(this ILog log, LogTail tail, params string[] bodies)
    {
        foreach (string body in bodies)
        {
            var row = After(tail, body);
            Assert.True(await log.AppendAsync(row, tail));
            tail = row.AsTail();
        }
        return tail;
    }

    public static async Task<LogTail> AppendRowsAsync(this ILog log, LogTail tail, int rows, int bodyLength = 200)
    {
        for (int i = 0; i < rows; i++)
        {
            byte[] body = new byte[bodyLength];
            new Random((int)tail.Position).NextBytes(body);
            var row = After(tail, body);
            Assert.True(await log.AppendAsync(row, tail));
            tail = row.AsTail();
        }
        return tail;
    }

    public static async Task<List<LogRow>> ReadAllAsync(this ILog log, LogTail after = default)
    {
        var rows = new List<LogRow>();
        await foreach (var row in log.ReadAsync(after, CancellationToken.None))
            rows.Add(row);
        return rows;
    }

    public static List<string> Texts(this IEnumerable<LogRow> rows) =>
        rows.Select(row => Encoding.UTF8.GetString(row.Body.Span)).ToList();

    public static async Task TrimAllAsync(this ILog log, long firstKept)
    {
        while (await log.TrimAsync(firstKept, CancellationToken.None))
        {
        }
    }

    public static string Describe(this IEnumerable<LogRow> rows) => string.Join(
        '\n',
        rows.Select(row => $"{row.Position} {row.FirstZxid}-{row.LastZxid} {row.Checksum:x} "
            + Convert.ToHexString(row.Body.Span)));

    /// <summary>Changes a file over another connection.</summary>
    public static void ExecuteOnFile(string path, params string[] statements)
    {
        using var database = SqliteDatabase.Open(path, SqliteAccess.WriteSynced, cacheKilobytes: 64);
        foreach (string statement in statements)
            database.Execute(statement);
    }
}
