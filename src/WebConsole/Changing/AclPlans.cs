using System.Text;
using Coordination.Client.Recipes;
using Coordination.WebConsole.Pages;

namespace Coordination.WebConsole.Changing;

/// <summary>Plans a new ACL for the request's znode.</summary>
internal sealed class AclPlans(ConsoleRequest request, ICoordinationClient client)
{
    public const int MaxEntries = 100;

    /// <summary>Reads the ACL for the editor.</summary>
    /// <returns>The entries, and a text that changes with them.</returns>
    public async Task<(IReadOnlyList<Acl> Entries, string Version)> OpenAsync()
    {
        var (entries, stat) = await ReadAsync();
        return entries.Count <= MaxEntries ? (entries, VersionOf(stat)) : throw new ConsoleException(
            StatusCodes.Status413PayloadTooLarge,
            $"The console edits ACLs with at most {MaxEntries} entries. For more, use the command coordination acl.");
    }

    /// <param name="acl">The new entries.</param>
    /// <param name="openedVersion">The version from <see cref="OpenAsync"/>; empty if there is none.</param>
    public async Task<ChangePlan> SetAsync(IReadOnlyList<Acl> acl, string openedVersion)
    {
        if (acl.Count == 0)
            throw ConsoleException.BadRequest("An ACL needs at least one entry with a permission.");
        // An old server closes the connection after whoAmI. The following read waits for the next one.
        var own = await OwnIdentities.ReadAsync(request, client);
        var (old, stat) = await ReadAsync();
        if (old.SequenceEqual(acl))
            throw new ConsoleException(StatusCodes.Status409Conflict, $"{request.Path} has this ACL already.");
        // The server has accepted the present identities, whatever their scheme.
        foreach (var identity in acl.Select(static entry => entry.Identity).Except(old.Select(static entry => entry.Identity)))
            Check(identity);
        var granted = own.GrantedBy(acl);
        var change = new PlannedChange(PlannedChange.SetAcl, request.Path) { Acl = acl, Basis = stat };
        string[] conflict = openedVersion.Length > 0 && openedVersion != VersionOf(stat)
            ? ["Another client has changed this ACL since you opened the editor. Saving replaces its change, as shown above."]
            : [];
        return new ChangePlan(
            $"Set the ACL of {request.Path}, if it still has version {stat.Aversion}.", [change],
            granted.HasFlag(Permissions.Read) ? request.Path : Paths.Parent(request.Path) ?? "/")
        {
            Diff = DataDiff.OfStored(TextOf(old), TextOf(acl), 4 * MaxEntries),
            Risks = [.. conflict, .. FindRisks(acl, own.GrantedBy(old), granted)],
        };
    }

    private static IEnumerable<string> FindRisks(IReadOnlyList<Acl> acl, Permissions before, Permissions after)
    {
        if (!after.HasFlag(Permissions.Admin))
            yield return "You lock yourself out: without the permission admin, you cannot change this ACL again.";
        if (!acl.Any(static entry => entry.Permissions.HasFlag(Permissions.Admin)))
            yield return "No entry has the permission admin. Only the superuser can change this ACL again.";
        if (Display.PermissionNames(before & ~after & ~Permissions.Admin) is [_, ..] lost)
            yield return $"You lose these permissions for this znode: {string.Join(", ", lost)}.";
    }

    private static void Check(Identity identity)
    {
        string? problem = identity switch
        {
            ("world", "anyone") or ("auth", "") => null,
            ("world" or "auth", _) => $"The scheme {identity.Scheme} takes no id. Clear the id, or choose another scheme.",
            (_, "") => $"An entry with the scheme {identity.Scheme} needs an id.",
            // The message must not repeat the id, which may contain a password.
            ("digest", var id) when !HasHash(id) =>
                "The id of a digest is USER:HASH, with the hash of USER:PASSWORD in Base64, not the password itself.",
            ("ip", var id) when OwnIdentities.ParseNetwork(id) is null =>
                $"{id} is not an address such as 10.0.0.7, or a network such as 10.0.0.0/8.",
            ("x509", var id) when !id.Contains('=') => $"{id} is not the subject of a certificate, such as CN=worker,O=Example.",
            _ => null,
        };
        if (problem is not null)
            throw ConsoleException.BadRequest(problem);

        // MD5 has the shortest hash, with 16 bytes.
        static bool HasHash(string id) =>
            id.Split(':') is [_, var hash] && Convert.TryFromBase64String(hash, new byte[64], out int length) && length >= 16;
    }

    // A new password changes only the hash, so the diff contains it. The server shows it to every user who may set the ACL.
    private static string LineOf(Acl entry) =>
        Printable.Line(Display.Entry(entry) + (entry.Identity is ("digest", var id) ? $" (hash {id.Split(':')[^1]})" : "")) + "\n";

    private static byte[] TextOf(IEnumerable<Acl> acl) => Encoding.UTF8.GetBytes(string.Concat(acl.Select(LineOf)));

    private static string VersionOf(Stat stat) => $"{Ids.Format(stat.Czxid)}-{stat.Aversion}";

    private async Task<(IReadOnlyList<Acl> Entries, Stat Stat)> ReadAsync()
    {
        var acl = await client.GetAclAsync(request.Path, request.Token);
        return acl.Entries.Any(DerivedAcl.IsMasked)
            ? throw new ConsoleException(
                StatusCodes.Status403Forbidden, $"Changing the ACL of {request.Path} needs the permission admin.")
            : (acl.Entries, acl.Stat);
    }
}
