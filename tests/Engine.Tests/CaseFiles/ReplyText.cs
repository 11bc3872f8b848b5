using Coordination.Engine.Tests.Servers;
using Coordination.Protocol;
using Coordination.Testing.CaseFiles;

namespace Coordination.Engine.Tests.CaseFiles;

/// <summary>Formats responses and events for the output of cases.</summary>
/// <param name="sessionNames">The numbers of the sessions in the case, by session id.</param>
internal sealed class ReplyText(IReadOnlyDictionary<long, int> sessionNames)
{
    public static string Of(int session, in ReceivedEvent received) =>
        $"session {session}: {received.Type} {PathText(received.Path)} {ZxidText.Of(received.Zxid)}";

    public static string Of(ErrorCode error) => error.ToString().ToUpperInvariant();

    /// <summary>Formats a response.</summary>
    /// <param name="reply">The response.</param>
    /// <param name="done">The text for a successful response without a record.</param>
    /// <param name="isWrite">Whether to include the zxid.</param>
    public IEnumerable<string> Lines(Reply reply, string done, bool isWrite)
    {
        if (reply.Error != ErrorCode.Ok)
            return [Of(reply.Error)];
        string zxid = isWrite ? $"{ZxidText.Of(reply.Zxid)} " : "";
        if (reply.Results is null)
            return [zxid + Describe(reply, done)];
        bool failed = reply.Results.Any(result => result.Error != ErrorCode.Ok);
        return reply.Results
            .Select(result => "  " + (failed ? Of(result.Error) : Describe(result, "ok")))
            .Prepend(failed ? "failed" : $"{zxid}multi");
    }

    private string Describe(Reply reply, string done)
    {
        var words = new List<string>();
        if (reply.Path is { } path)
            words.Add(PathText(path));
        if (reply.HasData)
            words.Add(reply.Data is null ? "null" : Token.Quote(reply.Data));
        if (reply.Acls is { } acls)
            words.Add(AclText.Of(acls));
        if (reply.Children is { } children)
            words.Add($"[{string.Join(", ", children)}]");
        if (reply.FirstNumber is { } first)
            words.Add($"first={first}");
        if (reply.Stat is { } stat)
            words.Add(Describe(stat));
        return words.Count == 0 ? done : string.Join(' ', words);
    }

    private string Describe(in Stat stat)
    {
        var words = new List<string>
        {
            $"czxid={ZxidText.Of(stat.Czxid)}",
            $"mzxid={ZxidText.Of(stat.Mzxid)}",
            $"ctime={stat.Ctime}",
            $"mtime={stat.Mtime}",
        };
        Add("version", stat.Version);
        Add("cversion", stat.Cversion);
        Add("aversion", stat.Aversion);
        if (stat.EphemeralOwner != 0)
            words.Add($"ephemeralOwner=session-{sessionNames.GetValueOrDefault(stat.EphemeralOwner)}");
        Add("dataLength", stat.DataLength);
        Add("numChildren", stat.NumChildren);
        words.Add($"pzxid={ZxidText.Of(stat.Pzxid)}");
        return string.Join(' ', words);

        void Add(string name, int value)
        {
            if (value != 0)
                words.Add($"{name}={value}");
        }
    }

    private static string PathText(string path)
    {
        string quoted = Token.Quote(System.Text.Encoding.UTF8.GetBytes(path));
        return path.Contains(' ') || quoted.Length != path.Length + 2 ? quoted : path;
    }
}
