using System.CommandLine;
using System.CommandLine.Parsing;
using Coordination.Client;
using Coordination.Inspection;
using Coordination.Inspection.Copying;
using Coordination.Tool.Connecting;

namespace Coordination.Tool.Commands.Data.Copying;

/// <summary>The source and the destination of a command that copies a subtree.</summary>
internal sealed class CopyArguments
{
    private readonly Argument<string> _source = PathArgument.Create("the znode to read", name: "SOURCE");
    private readonly Argument<string> _destination = PathArgument.Create("the path of the copy", name: "DESTINATION");

    private readonly Option<TargetServers?> _servers = new("--to")
    {
        Description = "the servers of the copy, as for --servers; the same servers if omitted",
        HelpName = "SERVERS",
        CustomParser = TargetServers.Parse,
    };

    public void AddTo(Command command)
    {
        command.Arguments.Add(_source);
        command.Arguments.Add(_destination);
        command.Options.Add(_servers);
    }

    /// <summary>Connects to the servers. The caller disposes of the client of the target.</summary>
    /// <exception cref="OperationException">One of the two trees contains the other.</exception>
    public async Task<SubtreeCopy> ConnectAsync(CommandScope scope)
    {
        string source = scope.Arguments.GetValue(_source)!;
        string destination = scope.Arguments.GetValue(_destination)!;
        var servers = scope.Arguments.GetValue(_servers);
        var (from, to) = ReadServerPaths(scope);
        SubtreeCopy.CheckPaths(from, destination);
        if (SubtreeCopy.Overlap(from, to) && (servers is null || await IsSameEnsembleAsync(scope, servers.Hosts, from)))
            throw SubtreeCopy.OverlapFailure(source, destination);
        var client = await scope.ConnectAsync();
        // A server that lags behind would return old data.
        await client.SyncAsync(source, scope.CancellationToken);
        // Reads wait for earlier writes of their session, so they have one of their own.
        var other = await ConnectAsync(scope, servers is null ? null : servers.Hosts + servers.Root);
        return new SubtreeCopy(client, source, other, destination);
    }

    /// <summary>As <see cref="ConnectAsync(CommandScope)"/>, but with the roots of the connection strings in the paths.</summary>
    public async Task<SubtreeCopy> ConnectWithoutRootsAsync(CommandScope scope)
    {
        var (from, to) = ReadServerPaths(scope);
        var source = await scope.ConnectAsync(withRoot: false);
        var target = scope.Arguments.GetValue(_servers) is { } servers
            ? await ConnectAsync(scope, servers.Hosts)
            : await scope.ConnectAsync(withRoot: false);
        return new SubtreeCopy(source, from, target, to);
    }

    /// <summary>Fails early if the copy exists. <see cref="Trees.TreeUpdate"/> fails if another client creates it later.</summary>
    /// <exception cref="ToolException">The copy exists.</exception>
    public static async Task CheckTargetIsFreeAsync(SubtreeCopy copy, CancellationToken cancellationToken)
    {
        if (await copy.HasTargetAsync(cancellationToken))
        {
            throw new ToolException(
                ExitCode.ConditionFailed, $"{copy.TargetPath} exists already; --resume continues an interrupted command");
        }
    }

    private (string From, string To) ReadServerPaths(CommandScope scope)
    {
        string root = ConnectionOptions.Root(scope.Arguments);
        return (
            ChrootPath.ToServer(root, scope.Arguments.GetValue(_source)!),
            ChrootPath.ToServer(scope.Arguments.GetValue(_servers)?.Root ?? root, scope.Arguments.GetValue(_destination)!));
    }

    // Two ensembles do not create the same znode with the same zxid at the same time.
    private static async Task<bool> IsSameEnsembleAsync(CommandScope scope, string hosts, string path)
    {
        var source = await scope.ConnectAsync(withRoot: false);
        await using var target = await ConnectAsync(scope, hosts);
        // No ensemble has created the root itself.
        if (path == "/")
        {
            var children = await source.GetChildrenAsync("/", scope.CancellationToken);
            path = "/" + children.Names.FirstOrDefault(static name => !ServerPaths.Contains("/" + name));
        }
        return await source.ExistsAsync(path, scope.CancellationToken) is { Czxid: not 0 } one
            && await target.ExistsAsync(path, scope.CancellationToken) is { } other
            && (one.Czxid, one.Ctime) == (other.Czxid, other.Ctime);
    }

    /// <summary>Connects with the options of the command, maybe to other servers.</summary>
    public static Task<CoordinationClient> ConnectAsync(CommandScope scope, string? connectionString = null)
    {
        var options = connectionString is null
            ? ConnectionOptions.Read(scope.Arguments)
            : ConnectionOptions.Read(scope.Arguments, connectionString);
        return CoordinationClient.ConnectAsync(options, scope.CancellationToken);
    }

    private sealed record TargetServers(string Hosts, string Root)
    {
        public static TargetServers Parse(ArgumentResult result)
        {
            string text = result.Tokens[0].Value;
            int slash = text.IndexOf('/', StringComparison.Ordinal);
            string root = slash < 0 ? "" : text[slash..].TrimEnd('/');
            string[] hosts = (slash < 0 ? text : text[..slash])
                .Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
            if (hosts.Length == 0 || hosts.Any(static host => ServerArgument.Parse(host) is null))
                result.AddError($"--to needs host:port,host:port/root, not '{text}'.");
            else if (Paths.FindProblem(root) is { } problem)
                result.AddError($"The root '{root}' in --to is not a path: {problem}.");
            return new TargetServers(string.Join(',', hosts), root);
        }
    }
}
