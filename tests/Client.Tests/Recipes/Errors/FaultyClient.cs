using System.Reflection;
using Coordination.Protocol;

namespace Coordination.Client.Tests.Recipes.Errors;

/// <summary>Passes the requests of recipes to a real client, and lets chosen ones fail.</summary>
public class FaultyClient : DispatchProxy
{
    private ICoordinationClient _inner = null!;
    private TimeProvider? _time;

    internal ICoordinationClient Client => (ICoordinationClient)this;

    /// <summary>Chooses the fault of a request; null for none.</summary>
    internal Func<SentRequest, RequestFault?> Choose { get; set; } = static _ => null;

    /// <summary>Runs before a recipe receives its error, so that other callers can act in between.</summary>
    internal Func<Task> BeforeError { get; set; } = static () => Task.CompletedTask;

    /// <summary>Receives the path and the ACL of each create whose znode outlasts its request.</summary>
    internal Action<string, IReadOnlyList<Acl>> Creating { get; set; } = static (_, _) => { };

    /// <param name="inner">The real client.</param>
    /// <param name="time">The clock of the recipes; null for that of the real client.</param>
    internal static FaultyClient Around(ICoordinationClient inner, TimeProvider? time = null)
    {
        var faulty = (FaultyClient)Create<ICoordinationClient, FaultyClient>();
        (faulty._inner, faulty._time) = (inner, time);
        return faulty;
    }

    /// <summary>Lets the next matching request fail.</summary>
    internal void FailOnce(Func<SentRequest, bool> isMatch, RequestFault fault)
    {
        int matches = 0;
        Choose = request => isMatch(request) && Interlocked.Increment(ref matches) == 1 ? fault : null;
    }

    protected override object? Invoke(MethodInfo? targetMethod, object?[]? args)
    {
        var method = targetMethod!;
        if (method.ReturnType == typeof(TimeProvider) && _time is not null)
            return _time;
        object? Send() => method.Invoke(_inner, BindingFlags.DoNotWrapExceptions, null, args, null);
        string? path = args?.FirstOrDefault() switch
        {
            Transaction transaction => transaction.Operations[0].Path,
            ReadBatch batch => batch.Reads[0].Path,
            var first => first as string,
        };
        if (path is null || !method.ReturnType.Name.StartsWith(nameof(ValueTask), StringComparison.Ordinal))
            return Send();
        var request = new SentRequest(method.Name, path);
        ReportCreates(request, args!);
        if (Choose(request) is not { } fault)
            return Send();
        // The request is sent at once, so that it keeps its place among the others.
        object? sent = fault is RequestFault.ResponseLost or RequestFault.SessionEnded ? Send() : null;
        var failing = FailAsync(
            (Task?)sent?.GetType().GetMethod(nameof(ValueTask.AsTask))!.Invoke(sent, null), request.ErrorOf(fault));
        return method.ReturnType.IsGenericType
            ? typeof(FaultyClient).GetMethod(nameof(WithoutResultAsync), BindingFlags.NonPublic | BindingFlags.Static)!
                .MakeGenericMethod(method.ReturnType.GenericTypeArguments).Invoke(null, [failing])
            : new ValueTask(failing);
    }

    private static async ValueTask<T> WithoutResultAsync<T>(Task failing)
    {
        await failing;
        return default!;
    }

    private void ReportCreates(SentRequest request, object?[] args)
    {
        if (request.IsCreate)
            Creating(request.Path, ((CreateOptions?)args[2] ?? CreateOptions.Persistent).Acl);
        var operations = (args[0] as Transaction)?.Operations ?? [];
        foreach (var (index, operation) in operations.Index())
        {
            bool isDeleted = operations.Skip(index).Any(later => later.Name == "delete" && later.Path == operation.Path);
            if (operation.Options is not null && !isDeleted)
                Creating(operation.Path, operation.Options.Acl);
        }
    }

    private async Task FailAsync(Task? sent, CoordinationException error)
    {
        await Task.WhenAny(sent ?? Task.CompletedTask);
        _ = sent?.Exception;
        await BeforeError();
        throw error;
    }
}
