using Coordination.WebConsole.Changing;
using Coordination.WebConsole.Forms;

namespace Coordination.WebConsole.Pages.Changes;

/// <summary>What the user has entered for a change. Every step of the change sends all fields again.</summary>
/// <param name="Action">One of <see cref="Actions"/>.</param>
/// <param name="Fields">The fields of the form.</param>
public sealed record ChangeForm(string Action, FormFields Fields)
{
    public static IReadOnlyList<string> Actions { get; } = ["create", "edit", "acl", "copy", "rename", "delete", "restore"];

    /// <summary>The plan to review; null while the user fills in the form.</summary>
    public ChangePlan? Plan { get; init; }

    /// <summary>Whether the user enters something before the review.</summary>
    public bool HasInput => Action is not ("delete" or "restore");

    public string Title => Action == "acl" ? "Edit the ACL of" : char.ToUpperInvariant(Action[0]) + Action[1..];

    public string this[string name] => Fields[name];
}
