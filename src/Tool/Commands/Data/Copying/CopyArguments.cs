using System.CommandLine;
using System.CommandLine.Parsing;
using Coordination.Client;
using Coordination.Inspection;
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

    /// <summary>Connects to the servers.</summary>
    /// <exception cref="ToolException">One of the two trees contains the other.</exception>
    public async Task<Copy> ConnectAsync(CommandScope scope)
    {
        string source = scope.Arguments.GetValue(_source)!;
        string destination = scope.Arguments.GetValue(_destination)!;
        var servers = scope.Arguments.GetValue(_servers);
        string root = ConnectionOptions.Root(scope.Arguments);
        if (ServerPaths.Contains(root + source) || ServerPaths.Contains(destination))
            throw new ToolException(ExitCode.Usage, "/zookeeper belongs to the server");
        string from = (root + source).TrimEnd('/');
        string to = ((servers?.Root ?? root) + destination).TrimEnd('/');
        if ((Contains(from, to) || Contains(to, from))
            && (servers is null || await IsSameEnsembleAsync(scope, servers.Hosts, from)))
        {
            throw new ToolException(ExitCode.Usage, $"{source} and {destination} contain each other");
        }
        var client = await scope.ConnectAsync();
        // A server that lags behind would return old data.
        await client.SyncAsync(source, scope.CancellationToken);
        // Reads wait for earlier writes of their session, so they have one of their own.
        var other = await ConnectAsync(scope, servers is null ? null : servers.Hosts + servers.Root);
        return new Copy(client, source, other, destination) { WithServerPaths = root.Length > 0 };
    }

    // Two ensembles do not create the same znode with the same zxid at the same time.
    private static async Task<bool> IsSameEnsembleAsync(CommandScope scope, string hosts, string path)
    {
        var source = await scope.ConnectAsync(withRoot: false);
        await using var target = await ConnectAsync(scope, hosts);
        // No ensemble has created the root itself.
        if (path.Length == 0)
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

    private static bool Contains(string tree, string path) => $"{path}/".StartsWith($"{tree}/", StringComparison.Ordinal);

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

/// <summary>A subtree and its copy, maybe on other servers.</summary>
internal sealed record Copy(ICoordinationClient Source, string SourcePath, ICoordinationClient Target, string TargetPath)
    : IAsyncDisposable
{
    public bool WithServerPaths { get; init; }

    /// <summary>What the copy consists of.</summary>
    /// <param name="tree">Reads the source.</param>
    /// <param name="cancellationToken">Ends the enumeration.</param>
    public IAsyncEnumerable<Trees.ZnodeContent> ReadAsync(CopiedTree tree, CancellationToken cancellationToken) =>
        tree.ReadAsync(SourcePath, cancellationToken).Select(znode => znode with { Path = ToTarget(znode.Path) });

    /// <summary>Fails early if the copy exists. <see cref="Trees.TreeUpdate"/> fails if another client creates it later.</summary>
    /// <exception cref="ToolException">The copy exists.</exception>
    public async Task CheckTargetIsFreeAsync(CancellationToken cancellationToken)
    {
        if (await Target.ExistsAsync(TargetPath, cancellationToken) is not null)
        {
            throw new ToolException(
                ExitCode.ConditionFailed, $"{TargetPath} exists already; --resume continues an interrupted command");
        }
    }

    // The other client belongs to the scope of the command.
    public ValueTask DisposeAsync() => Target.DisposeAsync();

    private string ToTarget(string path)
    {
        string relative = SourcePath == "/" ? path : path[SourcePath.Length..];
        return relative is "" or "/" ? TargetPath : TargetPath == "/" ? relative : TargetPath + relative;
    }
}
