namespace Coordination.Compatibility.Tests.Differential.Comparing;

/// <summary>Something that a client received: a reply, a notification or the end of its connection.</summary>
internal sealed record Item(ItemKind Kind, string Label, string Text, string Shown)
{
    /// <summary>The error of a reply.</summary>
    public ErrorCode Error { get; init; }

    public WatchEventType EventType { get; init; }

    public string Path { get; init; } = "";

    /// <summary>The zxid in the header of a notification.</summary>
    public long EventZxid { get; init; }

    public IReadOnlyList<long> Zxids { get; init; } = [];

    public IReadOnlyList<(long Zxid, long Time)> Times { get; init; } = [];

    public static Item Reply(string label, ErrorCode error, Content content) =>
        new(ItemKind.Reply, label, $"{error} {content.Text}", $"{error} {content.Shown}")
        {
            Error = error,
            Zxids = content.Zxids,
            Times = content.Times,
        };

    public static Item Event(Notification notification)
    {
        string text = $"event {notification.Type} {notification.Path}";
        return new Item(ItemKind.Event, "", text, $"{text} zxid=0x{notification.Zxid:x}")
        {
            EventType = notification.Type,
            Path = notification.Path,
            EventZxid = notification.Zxid,
        };
    }

    public static Item End(string text) => new(ItemKind.End, "", text, text);

    public static Item Attached(string text) => new(ItemKind.Attached, "", text, text);

    /// <summary>Whether two servers returned the same, apart from zxids and times.</summary>
    public bool Matches(Item other) => Kind == other.Kind && Label == other.Label && Text == other.Text;
}
