using Coordination.Protocol;

namespace Coordination.Client.Tests.Documentation.Examples;

/// <summary>The example of docs/develop/protecting.md.</summary>
internal static class ProtectionExamples
{
    public static async Task ProtectAsync(ICoordinationClient admin)
    {
        // example: protect
        Acl[] acl = [new(Permissions.All, new("sasl", "billing")), new(Permissions.Read, new("sasl", "monitor"))];
        var readOnly = acl.Select(entry => entry with { Permissions = Permissions.Read });
        var pending = new Stack<string>(["/"]);
        while (pending.TryPop(out string? path))
        {
            try
            {
                // The records of jobs stay read-only.
                bool isRecord = (await admin.GetAclAsync(path)).Entries.All(entry => entry.Permissions == Permissions.Read);
                await admin.SetAclAsync(path, isRecord ? readOnly : acl);
                foreach (string name in (await admin.GetChildrenAsync(path)).Names)
                    pending.Push($"{path.TrimEnd('/')}/{name}");
            }
            catch (NoNodeException)
            {
                // The running application has deleted it.
            }
        }
        // end
    }
}
