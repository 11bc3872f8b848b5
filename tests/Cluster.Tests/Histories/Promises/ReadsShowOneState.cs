using System.Text;
using Coordination.Cluster.Tests.Histories.Checking;
using Coordination.Cluster.Tests.Histories.Logs;
using Coordination.Cluster.Tests.Histories.Recording;
using Coordination.Cluster.Tests.Histories.Requests;
using Coordination.Engine;
using Coordination.Engine.Tree;

namespace Coordination.Cluster.Tests.Histories.Promises;

/// <summary>A read returns the state at the zxid of its response.</summary>
internal sealed class ReadsShowOneState : IPromise
{
    public IEnumerable<string> FindViolations(RunHistory history)
    {
        var replay = new LogReplay(history.Log);
        var reads = history.Operations.Where(operation => operation is
        {
            Request: ReadRequest or MultiReadRequest or GetAclRequest, Response.IsServiceError: false,
        });
        foreach (var read in reads.OrderBy(operation => operation.Response!.Zxid))
        {
            if (!replay.AdvanceTo(read.Response!.Zxid))
                yield return $"no entry has that zxid: {read}";
            else if (Difference(read.Request, read.Response, replay.State) is { } difference)
                yield return $"{difference}: {read}";
        }
    }

    private static string? Difference(Request request, Response response, CoordinationState state) => request switch
    {
        MultiReadRequest reads => Difference(reads, response, state),
        GetAclRequest read => Difference(read, response, state),
        _ => Difference((ReadRequest)request, response, state),
    };

    private static string? Difference(MultiReadRequest reads, Response response, CoordinationState state)
    {
        if (response.Results?.Count != reads.Parts.Count)
            return $"{reads.Parts.Count} results were requested";
        foreach (var ((kind, path), reported) in reads.Parts.Zip(response.Results))
        {
            var part = new Response(reported.Error, response.Zxid, response.Arrival)
            {
                Data = reported.Data,
                Children = reported.Children,
                // A multiRead returns children without a Stat.
                Stat = kind == ReadKind.Children ? state.Find(path)?.Stat.ToWire() : reported.Stat,
            };
            if (Difference(new ReadRequest(kind, path), part, state) is { } difference)
                return $"{path}: {difference}";
        }
        return null;
    }

    private static string? Difference(GetAclRequest read, Response response, CoordinationState state)
    {
        if (state.Find(read.Path) is not { } znode || response.Error != ErrorCode.Ok)
            return Difference(new ReadRequest(ReadKind.Exists, read.Path), response, state);
        var entries = state.Tree.Acls[znode.AclId].ToArray().Select(
            entry => new AclEntry((Permissions)entry.Permissions, entry.Identity.Scheme, entry.Identity.Id)).ToList();
        if (!entries.SequenceEqual(response.Acl!))
            return $"its ACL was {string.Join(' ', entries)}, not {string.Join(' ', response.Acl!)}";
        return response.Stat == znode.Stat.ToWire() ? null : $"its Stat was {znode.Stat.ToWire()}, not {response.Stat}";
    }

    private static string? Difference(ReadRequest read, Response response, CoordinationState state)
    {
        if (state.Find(read.Path) is not { } znode)
            return response.Error == ErrorCode.NoNode ? null : "the znode did not exist";
        if (response.Error != ErrorCode.Ok)
            return "the znode existed";
        if (response.Stat != znode.Stat.ToWire())
            return $"its Stat was {znode.Stat.ToWire()}, not {response.Stat}";
        if (read.Kind == ReadKind.Data && !znode.Data.SequenceEqual(response.Data))
        {
            return $"its data was \"{Encoding.UTF8.GetString(znode.Data)}\", "
                + $"not \"{Encoding.UTF8.GetString(response.Data ?? [])}\"";
        }
        if (read.Kind == ReadKind.Children && !NamesOf(znode).SequenceEqual(response.Children!))
            return $"its children were {string.Join(' ', NamesOf(znode))}, not {string.Join(' ', response.Children!)}";
        return null;
    }

    private static List<string> NamesOf(Znode znode)
    {
        var names = new List<string>();
        foreach (var child in znode.Children)
            names.Add(Encoding.UTF8.GetString(child.Name));
        return names;
    }
}
