using System.Globalization;
using System.Text;
using Coordination.Engine;
using Coordination.Engine.Requests;
using Coordination.Engine.Security;
using Coordination.Protocol;
using Coordination.Server;

namespace Coordination.ZooKeeperFrontend.Auditing;

/// <summary>Formats lines of ZooKeeper's audit log: fields <c>name=value</c>, separated by tabs.</summary>
/// <remarks>Control characters in rejected paths and user names are escaped as <c>\uXXXX</c>. Unlike in ZooKeeper, ACL entries are
/// separated by commas.</remarks>
internal static class AuditLine
{
    private const int MaxDigestChars = 512;

    /// <summary>The command of a job names itself by a znode that its multi creates. The line then has that znode.</summary>
    public static string OfRejectedMulti(Caller caller, MultiOperation multi)
    {
        var line = new Builder(caller).Add("operation", "multiOperation");
        foreach (var part in multi.Operations)
        {
            ReadOnlySpan<byte> path = part is CreateOperation create ? create.Path : default;
            if (path[(path.LastIndexOf((byte)'/') + 1)..].StartsWith("command-"u8))
                return line.Add("znode", path).End(isSuccess: false);
        }
        return line.End(isSuccess: false);
    }

    public static string OfCommand(Caller caller, string operation, int sessions, bool isSuccess) => new Builder(caller)
        .Add("operation", operation).Add("sessions", sessions > 0 ? sessions.ToString(CultureInfo.InvariantCulture) : null)
        .End(isSuccess);

    /// <summary>The line for an administrator's attempt to end a session. Its result is null if the outcome is unknown.</summary>
    public static string OfSessionEnd(Caller caller, long session, bool? isSuccess) =>
        new Builder(caller).Add("operation", "endSession").Add("ended_session", $"0x{session:x}").End(isSuccess);

    /// <summary>The line for an administrator's attempt to limit a client, to block it with a rate of 0, or to lift either with a
    /// duration of 0.</summary>
    public static string OfRestriction(Caller caller, string client, int rate, int seconds, bool? isSuccess) => new Builder(caller)
        .Add("operation", seconds == 0 ? "liftRestriction" : rate == 0 ? "blockClient" : "limitClient").Add("client", client)
        .Add("rate", rate > 0 ? rate.ToString(CultureInfo.InvariantCulture) : null)
        .Add("seconds", seconds > 0 ? seconds.ToString(CultureInfo.InvariantCulture) : null).End(isSuccess);

    /// <summary>The line for an ephemeral znode that was deleted with its session.</summary>
    public static string OfEphemeral(long session, ReadOnlySpan<byte> path) => new Builder(session, Environment.UserName)
        .Add("operation", "ephemeralZNodeDeletionOnSessionCloseOrExpire").Add("znode", path).End(isSuccess: true);

    /// <summary>The line for a write, or for an operation of a multi; null for an operation that changes nothing.</summary>
    /// <param name="result">The result; null if the operation failed.</param>
    public static string? Of(Caller caller, WriteOperation operation, in ChangeResult? result) => operation switch
    {
        CreateOperation create => new Builder(caller).Add("operation", "create")
            .Add("znode", result is { } done ? done.Path.Span : create.Path)
            .Add("znode_type", TypeOf(create.Flags)).End(result is not null),
        DeleteOperation delete => new Builder(caller).Add("operation", "delete")
            .Add("znode", delete.Path).End(result is not null),
        DeleteTreeOperation delete => new Builder(caller).Add("operation", "delete")
            .Add("znode", delete.Path).End(result is not null),
        SetDataOperation set => new Builder(caller).Add("operation", "setData")
            .Add("znode", set.Path).End(result is not null),
        SetAclOperation set => new Builder(caller).Add("operation", "setAcl")
            .Add("znode", set.Path).Add("acl", TextOf(set.Acls)).End(result is not null),
        _ => null,
    };

    private static string? TypeOf(int flags) => flags switch
    {
        0 => "persistent",
        1 or CreateOperation.ClaimMode => "ephemeral",
        2 => "persistent_sequential",
        3 => "ephemeral_sequential",
        4 => "container",
        5 => "persistent_with_ttl",
        6 => "persistent_sequential_with_ttl",
        _ => null,
    };

    private static string TextOf(Acl[] acls) =>
        string.Join(',', acls.Select(static acl => $"{acl.Identity}:{LettersOf(acl.Permissions)}"));

    private static string LettersOf(Permissions permissions) => string.Concat(
        (permissions & Permissions.Create) != 0 ? "c" : "", (permissions & Permissions.Delete) != 0 ? "d" : "",
        (permissions & Permissions.Read) != 0 ? "r" : "", (permissions & Permissions.Write) != 0 ? "w" : "",
        (permissions & Permissions.Admin) != 0 ? "a" : "");

    // A client can invent digests, and a multi repeats them in thousands of lines. They must not displace verified identities.
    private static string UsersOf(Caller caller)
    {
        var users = new List<string>();
        int left = MaxDigestChars;
        foreach (var (scheme, id) in caller.Identities)
        {
            if (scheme == AuthenticationScheme.Digest && left >= 0)
            {
                // Only the name, without the hash of the password.
                int length = id.IndexOf(':');
                users.Add(length < left ? id[..length] : $"{id[..left]}...");
                left -= length + 1;
            }
            else if (scheme is not (AuthenticationScheme.Digest or AuthenticationScheme.Super or AuthenticationScheme.AnySasl))
            {
                users.Add(id);
            }
        }
        return string.Join(',', users);
    }

    private readonly struct Builder
    {
        private readonly StringBuilder _text = new();

        public Builder(long session, string user)
        {
            _text.Append(CultureInfo.InvariantCulture, $"session=0x{session:x}");
            Add("user", user);
        }

        public Builder(Caller caller)
            : this(caller.SessionId, UsersOf(caller))
        {
            Add("ip", caller.Identities.FirstOrDefault(static identity => identity.Scheme == AuthenticationScheme.Ip).Id);
        }

        public Builder Add(string name, ReadOnlySpan<byte> value) => Add(name, Encoding.UTF8.GetString(value));

        public Builder Add(string name, string? value)
        {
            if (value is null)
                return this;
            _text.Append('\t').Append(name).Append('=').AppendEscaped(value);
            return this;
        }

        public string End(bool? isSuccess) =>
            _text.Append("\tresult=").Append(isSuccess switch { true => "success", false => "failure", _ => "unknown" }).ToString();
    }
}
