using Coordination.Inspection.Copying;
using Coordination.Inspection.Formats;
using Coordination.WebConsole.Pages;

namespace Coordination.WebConsole.Changing;

/// <summary>Plans the changes of a single znode: create and edit.</summary>
internal sealed class ZnodePlans(ConsoleRequest request, ICoordinationClient client)
{
    public const int MaxDiffLines = 400;
    public const int MaxNewParents = 100;

    /// <summary>Plans a child of the request's znode. The name may contain parents that do not exist yet.</summary>
    public async Task<ChangePlan> CreateAsync(string name, byte[] data, bool isSequential, string access)
    {
        if (name.Length == 0)
            throw ConsoleException.BadRequest("Enter a name.");
        string path = RequestPaths.Check(Paths.Child(request.Path, name), isSequential);
        if (!isSequential && await client.ExistsAsync(path, request.Token) is not null)
            throw new NodeExistsException("create", path);
        CheckLength(path, data);
        var named = access switch { "everyone" => ZnodeContent.OpenAcl, "me" => OwnAcl.Authenticated, _ => null };
        var parents = await NewParents.PlanAsync(client, path, named, request.Token, MaxNewParents);
        var create = new PlannedChange(PlannedChange.Create, path)
        {
            Data = data,
            Options = isSequential ? CreateOptions.PersistentSequential : CreateOptions.Persistent,
            Acl = named ?? parents.Nearest.Copy("choose another access"),
        };
        string summary = isSequential ? $"Create {path}, with a number at the end of the name." : $"Create {path}.";
        return new ChangePlan(summary, [.. parents.Contents().Select(PlannedWrites.CreateOf), create], path)
        {
            Diff = DataDiff.OfStored([], data, MaxDiffLines),
            Warnings = parents.Warning is { } warning ? [Display.Sentence(warning)] : [],
        };
    }

    /// <summary>Plans new data for the request's znode.</summary>
    /// <param name="data">The data.</param>
    /// <param name="openedZxid">The mzxid that the znode had when the user began to edit; empty if there is none.</param>
    public async Task<ChangePlan> SetAsync(ReadOnlyMemory<byte> data, string openedZxid)
    {
        CheckLength(request.Path, data);
        var znode = await client.GetDataAsync(request.Path, request.Token);
        if (znode.Data.Span.SequenceEqual(data.Span))
            throw new ConsoleException(StatusCodes.Status409Conflict, $"{request.Path} has this data already.");
        var change = new PlannedChange(PlannedChange.SetData, request.Path) { Data = data, Basis = znode.Stat };
        string? conflict = openedZxid.Length > 0 && openedZxid != Ids.Format(znode.Stat.Mzxid)
            ? "Another client has changed this znode since you opened the editor. Saving replaces its change, as shown above."
            : null;
        return new ChangePlan($"Set the data of {request.Path}, if it still has version {znode.Version}.", [change], request.Path)
        {
            Diff = DataDiff.OfStored(znode.Data.Span, data.Span, MaxDiffLines),
            Risks = [.. new[] { conflict, DataSyntax.FindBreakage(request.Path, znode.Data.Span, data.Span) }.OfType<string>()],
        };
    }

    /// <summary>Lists the parents of a path that do not exist, the highest one first.</summary>
    public async Task<IReadOnlyList<string>> FindMissingParentsAsync(string path) =>
        (await NewParents.PlanAsync(client, path, null, request.Token, MaxNewParents)).Missing;

    private void CheckLength(string path, ReadOnlyMemory<byte> data)
    {
        if (data.Length > request.Server.MaxRequestLength)
        {
            throw new ConsoleException(
                StatusCodes.Status413PayloadTooLarge,
                $"The data of {path} has {data.Length:N0} bytes. "
                + $"A request to the server has at most {request.Server.MaxRequestLength:N0}.");
        }
    }
}
