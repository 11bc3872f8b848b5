using System.CommandLine;
using Coordination.Inspection;
using Coordination.Tool.Connecting;

namespace Coordination.Tool.Commands;

/// <summary>Arguments that are paths of znodes.</summary>
internal static class PathArgument
{
    /// <summary>Creates a required argument.</summary>
    /// <param name="description">The description in the help.</param>
    /// <param name="rootError">The error for the root; null if the command accepts it.</param>
    /// <param name="name">The name in the help.</param>
    public static Argument<string> Create(
        string description = "the path of the znode", string? rootError = null, string name = "PATH") => new ZnodeArgument(name)
    {
        Description = description,
        CustomParser = result => Parse(result, rootError),
    };

    public static Argument<string> CreateOptional(string description = "the path of the znode")
    {
        var argument = Create(description);
        argument.Arity = ArgumentArity.ZeroOrOne;
        argument.DefaultValueFactory = static _ => CurrentZnode.Resolve("");
        return argument;
    }

    /// <summary>Whether an argument is a path of a znode.</summary>
    public static bool Is(Argument argument) => argument is ZnodeArgument;

    private static bool IsServer(string text) =>
        text.Split('/')[0] is var host && host.Contains(':', StringComparison.Ordinal) && ServerArgument.Parse(host) is not null;

    private static string Parse(System.CommandLine.Parsing.ArgumentResult result, string? rootError)
    {
        string text = result.Tokens[0].Value;
        string path = CurrentZnode.Resolve(text);
        if (text.Length == 0)
            result.AddError("The path is empty; / is the root.");
        else if (text.StartsWith('-'))
            result.AddError($"There is no option '{text}'. If it is a path, write /{text}.");
        else if (IsServer(text))
            result.AddError($"'{text}' is a server; use --servers, or --to for a copy. If it is a path, write /{text}.");
        else if (Paths.FindProblem(path) is { } problem)
            result.AddError($"'{text}' is not a path: {problem}.");
        else if (path == "/" && rootError is not null)
            result.AddError(rootError);
        return path;
    }

    private sealed class ZnodeArgument(string name) : Argument<string>(name);
}
