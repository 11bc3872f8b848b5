using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Unicode;
using Coordination.WebConsole.Reading;
using Coordination.WebConsole.Servers;

namespace Coordination.WebConsole.Api;

/// <summary>Data in JSON: as text if it is UTF-8, and otherwise in base64.</summary>
internal sealed record EncodedData(string Data, string Encoding)
{
    public const string Text = "utf8";
    public const string Base64 = "base64";

    public static EncodedData Of(ReadOnlySpan<byte> data) => Utf8.IsValid(data)
        ? new(System.Text.Encoding.UTF8.GetString(data), Text)
        : new(Convert.ToBase64String(data), Base64);

    public static EncodedData? OfKnown(byte[]? data) => data is null ? null : Of(data);
}

internal sealed record StatBody(
    string Czxid, string Mzxid, string Pzxid, DateTimeOffset Ctime, DateTimeOffset Mtime, int Version, int Cversion, int Aversion,
    string? Session, int DataLength, int NumChildren)
{
    public static StatBody? Of(Stat? known) => known is not { } stat ? null : new(
        Ids.Format(stat.Czxid), Ids.Format(stat.Mzxid), Ids.Format(stat.Pzxid), Times.FromUnix(stat.Ctime),
        Times.FromUnix(stat.Mtime), stat.Version, stat.Cversion, stat.Aversion,
        stat.EphemeralOwner == 0 ? null : Ids.Format(stat.EphemeralOwner), stat.DataLength, stat.NumChildren);
}

/// <summary>A znode. Only the response to the deletion of an unreadable znode has null values.</summary>
internal sealed record ZnodeBody(string Path, string? Data, string? Encoding, int? Version, StatBody? Stat)
{
    public static ZnodeBody Of(string path, Znode? znode)
    {
        var data = znode is { } known ? EncodedData.Of(known.Data.Span) : null;
        return new ZnodeBody(path, data?.Data, data?.Encoding, znode?.Version, StatBody.Of(znode?.Stat));
    }
}

/// <summary>The JSON form of a write. It accepts a <see cref="ZnodeBody"/>, so that a program can send back what it has
/// read. Other properties are errors, since an ignored <c>acl</c> would leave a secret open.</summary>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
internal sealed record WriteBody(
    string Data, string? Encoding = null, int? Version = null, string? Czxid = null, string? Path = null, WriteStat? Stat = null)
{
    /// <summary>Whether it names a condition. The version in a response that is sent back as a copy is none.</summary>
    internal bool HasOwnCondition => Czxid is not null || (Version is not null && Stat is null);

    /// <summary>The condition of the write; null if there is none.</summary>
    /// <param name="path">The znode that is written.</param>
    /// <param name="ifMatch">The header, which overrides what the body says.</param>
    public ZnodeCondition? ConditionFor(string path, ZnodeCondition? ifMatch)
    {
        // The Stat of a response belongs to its version, and says nothing about a copy at another path.
        string? text = Czxid ?? (ifMatch is null && Version is not null && Path == path ? Stat?.Czxid : null);
        long? czxid = ifMatch?.Czxid ?? (text is null ? null : Ids.Parse(text, "The czxid"));
        int? version = ifMatch?.Version ?? Version;
        return version is null && czxid is null ? null : new(version ?? ICoordinationClient.AnyVersion, czxid);
    }

    public byte[] Decode()
    {
        try
        {
            return Encoding switch
            {
                null or EncodedData.Text => System.Text.Encoding.UTF8.GetBytes(Data),
                EncodedData.Base64 => Convert.FromBase64String(Data),
                _ => throw ConsoleException.BadRequest($"The encoding must be {EncodedData.Text} or {EncodedData.Base64}."),
            };
        }
        catch (FormatException)
        {
            throw ConsoleException.BadRequest("The data is not valid base64.");
        }
    }
}

/// <summary>The part of a <see cref="StatBody"/> that counts if a response is sent back.</summary>
internal sealed record WriteStat(string? Czxid = null);

internal sealed record ChildBody(string Name, StatBody? Stat);

internal sealed record ChildrenBody(IReadOnlyList<ChildBody> Children, string? Next);

internal sealed record AclEntryBody(string Scheme, string Id, IReadOnlyList<string> Permissions);

internal sealed record AclBody(IReadOnlyList<AclEntryBody> Entries, int Aversion);

/// <summary>The data of an event.</summary>
internal sealed record EventBody(string Path, string? Zxid, DateTimeOffset? Time, string? Data, string? Encoding, int? Version);

internal sealed record PastChangeBody(
    string Zxid, DateTimeOffset Time, string Operation, string Path, string? Session, string? Cause,
    IReadOnlyList<string> Identities, string? Address, EncodedData? Before, EncodedData? After, string? MissingData,
    string? ClientName, HistoryGroup? Group, string? DeletionStart);

internal sealed record HistoryBody(IReadOnlyList<PastChangeBody> Changes, string? Next, DateTimeOffset? ReachesBackTo);

/// <summary>Problem details as in RFC 9457, with the name of ZooKeeper's error if the server has rejected the request.</summary>
internal sealed record ProblemBody(string Type, string Title, int Status, string Detail, string? Code);

[JsonSourceGenerationOptions(
    JsonSerializerDefaults.Web, NumberHandling = JsonNumberHandling.Strict, RespectNullableAnnotations = true,
    RespectRequiredConstructorParameters = true, AllowDuplicateProperties = false)]
[JsonSerializable(typeof(ZnodeBody))]
[JsonSerializable(typeof(WriteBody))]
[JsonSerializable(typeof(ChildrenBody))]
[JsonSerializable(typeof(AclBody))]
[JsonSerializable(typeof(EventBody))]
[JsonSerializable(typeof(HistoryBody))]
[JsonSerializable(typeof(ProblemBody))]
[JsonSerializable(typeof(RecipeReport))]
[JsonSerializable(typeof(JobReport))]
[JsonSerializable(typeof(JobDetails))]
[JsonSerializable(typeof(SessionList))]
[JsonSerializable(typeof(Changing.EndedSessionBody))]
[JsonSerializable(typeof(Changing.ConsoleLinkBody))]
[JsonSerializable(typeof(Inspection.Control.TopReport))]
[JsonSerializable(typeof(ClusterReport))]
[JsonSerializable(typeof(FigureReport))]
[JsonSerializable(typeof(SizeReport))]
internal sealed partial class ApiJson : JsonSerializerContext;
