using System.CommandLine;
using Coordination.Inspection;
using Coordination.Protocol;
using Coordination.Tool.Output;

namespace Coordination.Tool.Commands;

/// <summary><c>acl</c>: shows or replaces the ACL of a znode.</summary>
internal static class AclCommand
{
    public static Command Create()
    {
        var path = PathArgument.Create();
        var entries = new Argument<Acl[]>("ACL")
        {
            Description = "the new ACL: world:anyone:r, auth::cdrwa, digest:USER:HASH:rw; omit it to show the current one",
            Arity = ArgumentArity.ZeroOrMore,
            CustomParser = AclText.Parse,
        };
        var version = VersionOption.Create("only if the ACL has this version (aversion)");
        var command = new Command("acl", "Show or replace the ACL of a znode.") { path, entries, version };
        CommandScope.SetAction(command, scope => RunAsync(
            scope, scope.Arguments.GetValue(path)!, scope.Arguments.GetValue(entries), scope.Arguments.GetValue(version)));
        return command;
    }

    private static async Task RunAsync(CommandScope scope, string path, Acl[]? entries, int version)
    {
        bool isChange = entries is { Length: > 0 };
        var client = await scope.ConnectAsync(isReadOnly: !isChange);
        if (isChange)
        {
            await client.SetAclAsync(path, entries!, version, scope.CancellationToken);
            if (!scope.IsJson)
                return;
        }
        var acl = await client.GetAclAsync(path, scope.CancellationToken);
        if (scope.IsJson)
        {
            JsonOutput.Write(new AclJson(path, acl.Stat.Aversion, acl.Entries.Select(static entry =>
                new AclEntryJson(entry.Identity.Scheme, entry.Identity.Id, AclText.Format(entry.Permissions)))));
            return;
        }
        using var output = StandardOutput.OpenText();
        foreach (var entry in acl.Entries)
            output.WriteLine(Printable.Line(AclText.Format(entry)));
    }
}
