using Coordination.WebConsole.Changing;
using Microsoft.Extensions.Primitives;

namespace Coordination.WebConsole.Pages.Changes;

/// <summary>Converts between an ACL and the rows of its editor. Row N has the fields schemeN, idN and permissionsN.</summary>
internal static class AclFields
{
    public static void Write(IReadOnlyList<Acl> acl, Dictionary<string, StringValues> fields)
    {
        foreach (var (row, entry) in acl.Index())
        {
            fields[$"scheme{row}"] = entry.Identity.Scheme;
            fields[$"id{row}"] = entry.Identity == Identity.Anyone ? "" : entry.Identity.Id;
            fields[$"permissions{row}"] = Display.PermissionNames(entry.Permissions);
        }
    }

    /// <summary>The number of rows up to the last one that has content.</summary>
    public static int CountRows(ChangeForm form) => 1 + Enumerable.Range(0, AclPlans.MaxEntries)
        .LastOrDefault(row => form[$"scheme{row}"] + form[$"id{row}"] + form[$"permissions{row}"] != "", -1);

    /// <summary>Reads the rows that have a permission.</summary>
    /// <exception cref="ConsoleException">A row is incomplete.</exception>
    public static List<Acl> Read(ChangeForm form)
    {
        var acl = new List<Acl>();
        for (int row = 0; row < AclPlans.MaxEntries; row++)
        {
            var permissions = form.Fields.All.GetValueOrDefault($"permissions{row}")
                .Aggregate(Permissions.None, static (all, name) => all | Parse(name));
            if (permissions == Permissions.None)
                continue;
            acl.Add(new Acl(permissions, (form[$"scheme{row}"], form[$"id{row}"].Trim()) switch
            {
                ("", _) => throw ConsoleException.BadRequest($"Choose a scheme for entry {row + 1}."),
                ("world", "") => Identity.Anyone,
                var (scheme, id) => new Identity(scheme, id),
            }));
        }
        return [.. acl.Distinct()];
    }

    private static Permissions Parse(string? name) => Display.PermissionNames(Permissions.All).Contains(name)
        ? Enum.Parse<Permissions>(name!, ignoreCase: true)
        : throw ConsoleException.BadRequest($"{name} is not a permission.");
}
