using System.Text;
using Coordination.Client;
using Coordination.Inspection;
using Coordination.Inspection.Copying;
using Coordination.Inspection.Times;
using Coordination.Protocol;
using Coordination.Tool.Connecting;

namespace Coordination.Tool.Commands.Data.Files;

/// <summary>Reads znodes from the tokens of a file. docs/reference/tool.md documents the format.</summary>
/// <param name="tokens">The tokens.</param>
/// <param name="maxRequestLength">How long the request that creates a znode may be.</param>
internal sealed class ZnodeParser(IFileTokens tokens, int maxRequestLength)
{
    // ZooKeeper stores the milliseconds in 40 bits.
    private const long MaxTimeToLive = (1L << 40) - 1;

    /// <summary>Reads all znodes, each with its line.</summary>
    /// <exception cref="FileSyntaxException">The file is invalid.</exception>
    public IEnumerable<(ZnodeContent Znode, int Line)> Read()
    {
        tokens.Read();
        if (tokens.Token != FileToken.MappingStart)
            throw Error("the file does not begin with a path and its data, such as '/app/db: text'");
        tokens.Read();
        while (tokens.Token != FileToken.MappingEnd)
        {
            int line = tokens.Line;
            string path = tokens.Token == FileToken.Text ? tokens.Text : throw Error("a path is expected here");
            if (FaultOf(path) is { } fault)
                throw Error($"'{path}' is not a path: {fault}");
            tokens.Read();
            var znode = ReadZnode(path);
            int length = znode.CreateLength;
            if (length > maxRequestLength && !znode.NeedsSeparateSet(maxRequestLength))
                throw new FileSyntaxException(line, $"{path} needs a request of {length} bytes; {RequestLimit.Remedy}");
            yield return (znode, line);
            tokens.Read();
        }
        tokens.Read();
        if (tokens.Token != FileToken.End)
            throw Error("the file continues after its end");
    }

    /// <summary>Explains why ZooKeeper does not allow a path; null if it does.</summary>
    private static string? FaultOf(string path) =>
        !path.StartsWith('/') ? "it does not begin with /"
        : path.Length > 1 && path.EndsWith('/') ? "it ends with /"
        : path.Any(static character => character is (>= '\ud800' and <= '\uf8ff') or >= '\ufff0')
            ? "ZooKeeper does not allow one of its characters"
        : Paths.FindProblem(path);

    private ZnodeContent ReadZnode(string path)
    {
        switch (tokens.Token)
        {
            case FileToken.Null:
                return new ZnodeContent(path, default, ZnodeContent.OpenAcl) { InheritsAcl = true };
            case FileToken.Text:
                return new ZnodeContent(path, Encoding.UTF8.GetBytes(tokens.Text), ZnodeContent.OpenAcl) { InheritsAcl = true };
            case FileToken.MappingStart:
                break;
            default:
                throw Error($"the data of {path} is a list; quote text that begins with [ or -");
        }
        int line = tokens.Line;
        ReadOnlyMemory<byte>? data = null;
        IReadOnlyList<Acl>? acl = null;
        CreateOptions? type = null;
        for (tokens.Read(); tokens.Token != FileToken.MappingEnd; tokens.Read())
        {
            string name = tokens.Token == FileToken.Text ? tokens.Text : throw Error("text, base64 or acl is expected here");
            var (kind, isRepeated) = name switch
            {
                "text" or "base64" => ("text or base64", data is not null),
                "type" or "ttl" => ("type or ttl", type is not null),
                "acl" => (name, acl is not null),
                _ => throw Error(
                    $"'{name}' is not known; a znode has text or base64, acl, and type or ttl. Quote data that begins with {{"),
            };
            if (isRepeated)
                throw Error($"{path} has more than one {kind}");
            tokens.Read();
            if (name == "acl")
                acl = ReadAcl();
            else if (name is "type" or "ttl")
                type = ReadType(name);
            else
                data = ReadData(name);
        }
        return new ZnodeContent(
            path, data ?? throw new FileSyntaxException(line, $"{path} has neither text nor base64"), acl ?? ZnodeContent.OpenAcl)
        {
            InheritsAcl = acl is null,
            Options = type ?? CreateOptions.Persistent,
            HasKnownType = type is not null,
        };
    }

    private CreateOptions ReadType(string name)
    {
        string text = tokens.Token == FileToken.Text ? tokens.Text : "";
        if (name == "type")
            return text == "container" ? CreateOptions.Container : throw Error("type must be container");
        return DurationText.TryParseMilliseconds(text, out double milliseconds) && milliseconds is >= 1 and <= MaxTimeToLive
            ? CreateOptions.WithTimeToLive(TimeSpan.FromMilliseconds(milliseconds))
            : throw Error("ttl must be a duration with a unit, such as 90s, of at most 34 years");
    }

    private ReadOnlyMemory<byte> ReadData(string name)
    {
        if (tokens.Token == FileToken.Null)
            return default;
        if (tokens.Token != FileToken.Text)
            throw Error($"{name} must be text");
        if (name == "text")
            return Encoding.UTF8.GetBytes(tokens.Text);
        try
        {
            return Convert.FromBase64String(tokens.Text);
        }
        catch (FormatException)
        {
            throw Error("this is not valid base64");
        }
    }

    private List<Acl> ReadAcl()
    {
        if (tokens.Token != FileToken.SequenceStart)
            throw Error("acl must be a list, such as [world:anyone:r]");
        var entries = new List<Acl>();
        for (tokens.Read(); tokens.Token != FileToken.SequenceEnd; tokens.Read())
            entries.Add(tokens.Token == FileToken.Text ? ReadAclEntry(tokens.Text) : throw Error("an ACL entry must be text"));
        return entries.Count > 0 ? entries : throw Error("the ACL has no entries");
    }

    private Acl ReadAclEntry(string text)
    {
        if (!AclText.TryParse(text, out var entry))
            throw Error($"'{text}' is not an ACL entry such as world:anyone:r or digest:USER:HASH:cdrwa");
        if (entry.Identity.Scheme == "auth")
            throw Error($"'{text}' depends on the connection; write digest:USER:HASH:PERMISSIONS instead");
        if (IsMasked(entry.Identity))
        {
            throw Error(
                $"'{text}' lacks the hash of the password, which the server shows only to identities with the permission a");
        }
        return entry;
    }

    /// <summary>Whether the server has hidden the hash of the password.</summary>
    internal static bool IsMasked(Identity identity) =>
        identity.Scheme == "digest" && identity.Id.EndsWith(":x", StringComparison.Ordinal);

    private FileSyntaxException Error(string cause) => new(tokens.Line, cause);
}
