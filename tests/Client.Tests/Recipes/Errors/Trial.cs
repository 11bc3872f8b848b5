using System.Collections.Concurrent;
using Coordination.Client.Recipes;
using Microsoft.Extensions.Logging;

namespace Coordination.Client.Tests.Recipes.Errors;

/// <summary>One run of a row, in which one request fails.</summary>
internal sealed class Trial(FaultyClient faulty, ICoordinationClient observer, RequestFault fault, int callers)
{
    private readonly RecordedLog _log = new();
    private readonly ConcurrentDictionary<long, Func<bool>> _holders = new();
    private readonly ConcurrentQueue<CoordinationException> _errors = new();
    private readonly HashSet<string> _reports = [];
    private readonly TaskCompletionSource _delivered = new();
    private readonly Lock _choosing = new();
    private RecipeRow _row = null!;
    private int _requestsUntilFault;
    private int _done;

    /// <summary>The client of the recipes, which all callers share.</summary>
    public ICoordinationClient Client => faulty.Client;

    /// <summary>Another client, without faults.</summary>
    public ICoordinationClient Observer => observer;

    public string Path { get; } = ClientTest.NewPath();

    public int Callers => callers;

    public ILogger Logger => _log;

    /// <summary>The request that has failed; null if the row has sent too few.</summary>
    public SentRequest? Failed { get; private set; }

    public bool HasEndedSession => Failed is not null && fault == RequestFault.SessionEnded;

    public bool HasFailedPermanently => Failed is not null && fault == RequestFault.Permanent;

    /// <summary>Cancelled when a caller has received an error, for rows whose callers wait for each other.</summary>
    public CancellationTokenSource Abandoned { get; } = new();

    /// <summary>Counts an effect that was confirmed to a caller.</summary>
    public void Done(bool isDone = true) => Interlocked.Add(ref _done, isDone ? 1 : 0);

    /// <summary>Checks that each confirmed effect occurred once, and others only if a caller was told that they may have.</summary>
    public void AssertEffects(long actual) =>
        Assert.InRange(actual, _done, _done + (HasEndedSession ? callers : _errors.Count(Retry.MayBeApplied)));

    /// <summary>Checks that a fencing token is new, and that not too many callers are holders.</summary>
    public async Task HoldAsync(long token, Func<bool> isHeld, int maxHolders = 1)
    {
        Assert.True(_holders.TryAdd(token, isHeld), $"two callers have the fencing token {token}");
        await observer.ExistsAsync(Path);
        // A holder that is counted was one before and after all others were, so they were holders at the same time.
        var holders = _holders.Values.Where(static held => held()).ToList();
        Assert.InRange(holders.Count(static held => held()), 0, maxHolders);
    }

    /// <summary>Runs a recipe that its work stops, and then stops the callers that still wait for work.</summary>
    public async Task RunUntilWorkStopsAsync(Func<CancellationTokenSource, Task> run)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(Abandoned.Token);
        try
        {
            await run(stop);
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            // The work has stopped the recipe.
        }
        // First, because a caller that is stopped does not wait for the response to its last request.
        await EndFaultsAsync();
        await Abandoned.CancelAsync();
    }

    /// <summary>Runs a row, lets the request with an index fail, and checks the outcome.</summary>
    public async Task RunAsync(RecipeRow row, int index, Func<Task> endSession)
    {
        RecipeLog.ByClient.AddOrUpdate(Client, new RecipeLog(_log));
        await row.Prepare(this);
        (_row, _requestsUntilFault) = (row, index);
        faulty.BeforeError = async () =>
        {
            await (fault == RequestFault.SessionEnded ? endSession() : Task.Delay(callers > 1 ? 5 : 0));
            _delivered.SetResult();
        };
        faulty.Choose = request =>
        {
            lock (_choosing)
            {
                if (_requestsUntilFault-- != 0)
                    return null;
                Failed = request;
                return fault;
            }
        };
        var running = Task.WhenAll(Enumerable.Range(0, callers).Select(caller => CallAsync(row, caller)));
        await UntilAsync(() => Task.FromResult(running.IsCompleted), "the callers return");
        await running;
        Assert.All(_errors, error => Assert.Equal(Failed?.ErrorOf(fault).Code, error.Code));
        if (fault != RequestFault.Permanent && !row.MayReport(fault))
            Assert.Empty(_errors);
        await UntilAsync(async () => !await HasEphemeralsAsync(Path), "no ephemeral znode is left");
        await EndFaultsAsync();
        await observer.SyncAsync();
        await row.Check(this);
    }

    private async Task EndFaultsAsync()
    {
        lock (_choosing)
            _requestsUntilFault = -1;
        // A request in the background may have failed after the callers returned.
        if (Failed is not null)
            await Wait.ForAsync(_delivered.Task);
        if (HasFailedPermanently && !_row.MayIgnore(Failed!))
            await Wait.UntilAsync(() => !_errors.IsEmpty || _log.Warnings.Count > 0, "the error is thrown or logged");
    }

    private async Task CallAsync(RecipeRow row, int caller)
    {
        try
        {
            await row.Call(this, caller);
        }
        catch (CoordinationException error)
        {
            _errors.Enqueue(error);
            await Abandoned.CancelAsync();
        }
        catch (OperationCanceledException) when (Abandoned.IsCancellationRequested)
        {
            // The caller has waited for the one that failed.
        }
    }

    /// <summary>Waits, and acts as an operator: a permanent error may leave a znode, but only if the log names it.</summary>
    private Task UntilAsync(Func<Task<bool>> condition, string description) => Wait.UntilAsync(
        async () =>
        {
            foreach (string report in _log.Warnings.Where(report => HasFailedPermanently && _reports.Add(report)))
            {
                if (report.Split(' ', ';') is ["Cannot", "release", var path, ..])
                    await observer.DeleteTreeAsync(path);
            }
            return await condition();
        },
        description);

    private async Task<bool> HasEphemeralsAsync(string path) => (await observer.ExistsAsync(path)) switch
    {
        null or { EphemeralOwner: 0, NumChildren: 0 } => false,
        { EphemeralOwner: not 0 } => true,
        _ => (await Task.WhenAll((await OptionalRead.ChildrenAsync(observer, path, default))
            .Select(name => HasEphemeralsAsync($"{path}/{name}")))).Contains(true),
    };
}
