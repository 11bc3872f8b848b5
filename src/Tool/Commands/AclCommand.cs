using System.CommandLine;
using Coordination.Client;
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
            JsonOutput.Write(json => Write(json, path, acl));
        else
        {
            using var output = StandardOutput.OpenText();
            foreach (var entry in acl.Entries)
                output.WriteLine(Printable.Line(AclText.Format(entry)));
        }
    }

    private static void Write(System.Text.Json.Utf8JsonWriter json, string path, ZnodeAcl acl)
    {
        json.WriteStartObject();
        json.WriteString("path", path);
        json.WriteNumber("aversion", acl.Stat.Aversion);
        json.WriteStartArray("acl");
        foreach (var entry in acl.Entries)
        {
            json.WriteStartObject();
            json.WriteString("scheme", entry.Identity.Scheme);
            json.WriteString("id", entry.Identity.Id);
            json.WriteString("permissions", AclText.Format(entry.Permissions));
            json.WriteEndObject();
        }
        json.WriteEndArray();
        json.WriteEndObject();
    }
}
