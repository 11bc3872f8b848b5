using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Unicode;
using Coordination.Protocol;
using Coordination.Tool.Commands.Data.Searching;
using static System.Text.Json.Serialization.JsonIgnoreCondition;

namespace Coordination.Tool.Output;

/// <summary>A result of <c>--output json</c>, or an item of its list. Each must be listed in <see cref="OutputJson"/>.</summary>
/// <remarks>Scripts depend on the names and the order of the properties. <see cref="JsonHelp"/> documents them.</remarks>
internal abstract record JsonRecord;

/// <summary>The data of a znode: text if it is UTF-8, and otherwise base64.</summary>
internal sealed record DataJson(
    [property: JsonIgnore(Condition = WhenWritingNull)] string? Text,
    [property: JsonIgnore(Condition = WhenWritingNull)] string? Base64)
{
    public static DataJson Of(ReadOnlySpan<byte> data) =>
        Utf8.IsValid(data) ? new(Encoding.UTF8.GetString(data), null) : new(null, Convert.ToBase64String(data));

    public static JsonElement ElementOf(ReadOnlyMemory<byte>? data) =>
        JsonSerializer.SerializeToElement(data is { } known ? Of(known.Span) : null, typeof(DataJson), OutputJson.Default);
}

internal sealed record StatJson(string Path, [property: JsonIgnore] Stat Stat) : JsonRecord
{
    [JsonPropertyOrder(-1), JsonIgnore(Condition = WhenWritingNull)] public string? Operation { get; init; }
    [JsonPropertyOrder(-1), JsonIgnore(Condition = WhenWritingNull)] public string? Name { get; init; }
    [JsonIgnore(Condition = WhenWritingNull)] public string? Text { get; init; }
    [JsonIgnore(Condition = WhenWritingNull)] public string? Base64 { get; init; }
    [JsonIgnore(Condition = WhenWritingNull)] public string? Type { get; init; }
    [JsonIgnore(Condition = WhenWritingNull)] public long? TimeToLive { get; init; }
    public string? Session => ZnodeText.Session(Stat.EphemeralOwner);
    public int Version => Stat.Version;
    public int Cversion => Stat.Cversion;
    public int Aversion => Stat.Aversion;
    public int DataLength => Stat.DataLength;
    public int NumChildren => Stat.NumChildren;
    public string Ctime => ZnodeText.Time(Stat.Ctime);
    public string Mtime => ZnodeText.Time(Stat.Mtime);
    public string Czxid => ZnodeText.Hex(Stat.Czxid);
    public string Mzxid => ZnodeText.Hex(Stat.Mzxid);
    public string Pzxid => ZnodeText.Hex(Stat.Pzxid);
}

/// <summary>The result of <c>get --at</c>, with the last zxid of that moment.</summary>
internal sealed record PastDataJson(
    string Path,
    [property: JsonIgnore(Condition = WhenWritingNull)] string? Text,
    [property: JsonIgnore(Condition = WhenWritingNull)] string? Base64,
    string Zxid) : JsonRecord;

// ls, rm, txn, acl, quota
internal sealed record ChildJson(string Name, string Path) : JsonRecord;
internal sealed record RemovalJson(string Path, long Deleted) : JsonRecord;
internal sealed record OperationJson(string Operation, string Path) : JsonRecord;
internal sealed record AclJson(string Path, int Aversion, IEnumerable<AclEntryJson> Acl) : JsonRecord;
internal sealed record AclEntryJson(string Scheme, string Id, string Permissions);
internal sealed record QuotaJson(
    string Path, long Count, long Bytes,
    long? CountLimit, long? BytesLimit, long? CountHardLimit, long? BytesHardLimit) : JsonRecord;

// grep, export, mv; diff and --dry-run; import, cp and mirror
internal sealed record MatchJson(string Path, bool Binary, IEnumerable<LineJson> Lines) : JsonRecord;
internal sealed record LineJson(int Number, string Text);
internal sealed record ExportJson(string Path, string File, long Znodes, long Ephemerals) : JsonRecord;
internal sealed record MoveJson(string Path, long Moved) : JsonRecord;
internal sealed record ChangeJson(string Change, string Path, bool Data, bool Acl) : JsonRecord;
internal sealed record UpdateJson(long Created, long Updated, long Deleted, long Unchanged) : JsonRecord;

/// <summary>A line of <c>watch</c>. Unknown data is omitted. Known data is a <see cref="DataJson"/> or JSON's null.</summary>
internal sealed record WatchJson(
    string Time, string Change, string Path, string? Zxid,
    [property: JsonIgnore(Condition = WhenWritingNull)] JsonElement? Data,
    [property: JsonIgnore(Condition = WhenWritingNull)] JsonElement? Previous) : JsonRecord;

// locks and leaders, sessions, status
internal sealed record ContenderJson(
    string Path, string Type, string State, string Since, string? Session, string? Address,
    [property: JsonIgnore(Condition = WhenWritingNull)] string? Text,
    [property: JsonIgnore(Condition = WhenWritingNull)] string? Base64,
    string Znode, string Czxid, string? ClientName) : JsonRecord;
internal sealed record SessionJson(
    string Session, string? Address, string? Server, string? Connected, long? Timeout, IEnumerable<string> Ephemerals,
    string? ClientName) : JsonRecord;
internal sealed record StatusJson(
    IEnumerable<ServerStatusJson> Servers, IEnumerable<string> Problems,
    IEnumerable<Inspection.Diagnosing.Finding> Findings,
    [property: JsonIgnore(Condition = WhenWritingNull)] Inspection.Diagnosing.LogGrainReport? LogGrain) : JsonRecord;
internal sealed record ServerStatusJson(
    string Server, string? Role, string? Version, string? Zxid, double? Lag, double? Clients,
    double? MinLatency, double? AvgLatency, double? MaxLatency, double? Outstanding, double? Znodes,
    double? FlushTime, long? Elections, bool IsDraining, bool IsWaiting, long? Id);

// ensemble
internal sealed record EnsembleStatusJson(
    string Version, IEnumerable<EnsembleServerJson> Servers, IEnumerable<string> Problems) : JsonRecord;
internal sealed record EnsembleServerJson(
    long Id, string Address, string Role, string State, long? Lag, string? Clients, double? FlushTime, long? Elections,
    long? Priority);
internal sealed record RecoveryJson(
    long Server, string Zxid, string CommittedZxid, bool IsRecovered, string DataDir, bool HasAllWrites, long Sessions,
    bool KeepsSessions) : JsonRecord;

// database recover
internal sealed record DatabaseRecoveryJson(string Zxid, string FirstZxid, long Sessions) : JsonRecord;

// backup, verify and inspect, which alone has the last two properties; restore
internal sealed record BackupJson(
    string File, string Origin, string Time, string Zxid, long Znodes, long Bytes, long Counters, long Length,
    [property: JsonIgnore(Condition = WhenWritingNull)] string? Lacks,
    [property: JsonIgnore(Condition = WhenWritingNull)] long? Ephemerals = null,
    [property: JsonIgnore(Condition = WhenWritingNull)] IEnumerable<TreeSize>? Subtrees = null) : JsonRecord;
internal sealed record RestoreJson(
    string Zxid, string FirstZxid, string? Service, string Time, long Znodes, string[] Jobs, string[] Queues, string[] Counters)
    : JsonRecord;

internal sealed record ChainJson(string Service, string Time, string Zxid, long Znodes, string[] Files) : JsonRecord;

// migrate check, import and export, takeover, verify
internal sealed record FindingJson(string Subject, string Problem) : JsonRecord;
internal abstract record MigrationJson([property: JsonPropertyOrder(1)] IEnumerable<string>? Warnings = null) : JsonRecord;
internal sealed record MigratedJson(long Znodes, int Sessions, string Zxid, string FirstZxid) : MigrationJson;
internal sealed record TakeoverJson(string Zxid, int Added) : MigrationJson;
internal sealed record UnlockedJson(bool WasLocked) : MigrationJson;
internal sealed record ComparisonJson(bool Equal, string Result) : MigrationJson;
