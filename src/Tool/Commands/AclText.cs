using System.CommandLine.Parsing;
using Coordination.Client;
using Coordination.Protocol;
using Coordination.Tool.Output;

namespace Coordination.Tool.Commands;

/// <summary>The text form of an ACL entry, as in zkCli: <c>world:anyone:cdrwa</c>, <c>digest:USER:HASH:rw</c>.</summary>
internal static class AclText
{
    public static string Format(Acl entry) => $"{entry.Identity}:{Format(entry.Permissions)}";

    public static string Format(Permissions permissions) => AclEntryText.Format(permissions);

    /// <summary>Parses the entries of an argument or an option, which may also be separated by commas.</summary>
    public static Acl[] Parse(ArgumentResult result)
    {
        var entries = new List<Acl>();
        foreach (string text in result.Tokens.SelectMany(static token => AclEntryText.Split(token.Value)))
        {
            string shown = Secrets.HideInAcl(text);
            if (TryParse(text, out var entry) && AclEntryText.HasPassword(entry.Identity))
                result.AddError($"'{shown}' needs the hash of the password. For your own identity, use --digest and auth::{Format(entry.Permissions)}.");
            else if (entry.Permissions != Permissions.None)
                entries.Add(entry);
            else
                result.AddError($"'{shown}' is not an ACL entry such as world:anyone:r, auth::cdrwa or digest:USER:HASH:rw.");
        }
        return [.. entries];
    }

    public static bool TryParse(string text, out Acl entry) => AclEntryText.TryParse(text, out entry);
}
