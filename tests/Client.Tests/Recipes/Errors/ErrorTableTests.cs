using System.Collections.Concurrent;
using System.Reflection;
using Coordination.Client.Hosting;
using Coordination.Client.Recipes;
using Coordination.Client.Tests.Sessions;
using Coordination.Protocol;

namespace Coordination.Client.Tests.Recipes.Errors;

/// <summary>Each public operation of each recipe, with each fault at each of its requests.</summary>
public sealed class ErrorTableTests(Servers servers, ITestOutputHelper output) : ClientTest(servers)
{
    private const int MaxRequests = 300;

    private static readonly Dictionary<string, RecipeRow> _rows =
        LockRows.All.Concat(DataRows.All).Concat(CacheRows.All).Concat(WrapperRows.All).Append(QuartzRow.Row)
            .ToDictionary(row => row.Name);

    // These send no request, and start none.
    private static readonly string[] _local =
    [
        "LockHandle.Reenter", "PartitionGroup.GetPartition", "ZnodeCache.TryGet", "ZnodeCache.GetChildren", "JobSchedule.Every",
        "JobSchedule.GetNextTick", "CronSchedule.Parse", "CronSchedule.GetNextTick", "DistributedLockFactory.Get",
        "DistributedLockFactory.GetReadWrite", "CoordinationQuartzExtensions.GetJobTick", "CronSchedule.FindTimeZone",
        "QueueItem.AddSuccessor", "RecurringJobServiceCollectionExtensions.AddRecurringJobs", "QueueItem.MarkComplete",
        "JobTick.MarkComplete", "CacheSnapshot.TryGet", "CacheSnapshot.GetChildren", "CacheSnapshot.IsUnreadable",
        "QueueItem.AddSuccessorWithPriority", "QueueItem.ResetTransaction",
    ];

    // These only register services, or an application implements them. A partitioned service only calls PartitionGroup.RunAsync.
    private static readonly Type[] _localTypes =
    [
        typeof(CoordinationServiceCollectionExtensions), typeof(CoordinationHostApplicationBuilderExtensions),
        typeof(CoordinationHealthChecksBuilderExtensions), typeof(IRecurringJob), typeof(PartitionedService), typeof(IQueueWorker),
        typeof(QueueServiceCollectionExtensions), typeof(IQueueWorker<>),
    ];

    public static TheoryData<string> Rows => [.. _rows.Keys];

    [Fact]
    public void Each_public_operation_has_a_row()
    {
        const BindingFlags Declared = BindingFlags.Public | BindingFlags.Instance | BindingFlags.Static | BindingFlags.DeclaredOnly;
        Type[] wrappers =
            [typeof(CoordinationQuartzExtensions), typeof(CoordinationSynchronizationHandle), typeof(LeaderElectedService)];
        var operations = typeof(DistributedLock).Assembly.GetExportedTypes()
            .Where(static type => type.Namespace == typeof(DistributedLock).Namespace)
            .Concat(wrappers.SelectMany(static type => type.Assembly.GetExportedTypes())).Except(_localTypes)
            .SelectMany(static type => type.GetMethods(Declared | BindingFlags.NonPublic))
            // A host calls that method of a service.
            .Where(static method => method.IsPublic || method is { IsFamily: true, Name: "ExecuteAsync" })
            .Where(static method => !method.IsSpecialName
                && method.Name is not (nameof(Equals) or nameof(GetHashCode) or nameof(ToString) or "Deconstruct" or "<Clone>$"))
            .Select(static method => $"{method.DeclaringType!.Name.Split('`')[0]}.{method.Name}");
        Assert.Equal(
            operations.Except(_local).Order(), _rows.Values.SelectMany(static row => row.Operations.Split(' ')).Distinct().Order());
    }

    [Theory]
    [Trait("Length", "long")]
    [MemberData(nameof(Rows))]
    public Task One_caller_survives_each_fault(string row) => RunAsync(_rows[row], ServerKind.Silo, callers: 1);

    [Theory]
    [Trait("Length", "long")]
    [MemberData(nameof(Rows))]
    [Trait("Length", "release")]
    [Trait("Part", "soak")]
    public Task Callers_of_one_client_survive_each_fault(string row) => RunAsync(_rows[row], ServerKind.Silo, callers: 2);

    // The claims of a queue are the only znodes for which a recipe sends other requests to Apache ZooKeeper than to a silo.
    [Fact]
    [Trait("Length", "long")]
    public Task Consumers_survive_each_fault_on_ZooKeeper() => RunAsync(_rows["take"], ServerKind.ZooKeeper, callers: 2);

    [Theory]
    [MemberData(nameof(Rows))]
    public async Task No_znode_is_open_below_a_protected_root(string row)
    {
        var options = Options(ServerKind.Silo, NewPath()) with { Credentials = [Credential.Digest("shop", "secret")] };
        await using var observer = await ConnectAsync(options with { DefaultAcl = [new(Permissions.All, new("auth", ""))] });
        await observer.EnsurePathAsync("/");
        await using var client = await ConnectAsync(options);
        var (faulty, open) = (FaultyClient.Around(client), new ConcurrentQueue<string>());
        faulty.Creating = (path, acl) =>
        {
            if (acl.Contains(Acl.Open))
                open.Enqueue(path);
        };
        var trial = new Trial(faulty, observer, RequestFault.NotSent, callers: 1);
        await trial.RunAsync(_rows[row], index: -1, () => Task.CompletedTask);
        Assert.Empty(open);
    }

    private async Task RunAsync(RecipeRow row, ServerKind kind, int callers)
    {
        await using var observer = await ConnectAsync(kind);
        int[] requests = await Task.WhenAll(Enum.GetValues<RequestFault>().Select(async fault =>
        {
            await using var network = Network(kind);
            await using var client = await ConnectAsync(
                Options(network) with { ShortestRetryDelay = TimeSpan.FromMilliseconds(2) });
            // The index grows until the row ends before it reaches that request.
            for (int index = 0; index < MaxRequests; index++)
            {
                var session = await client.ConnectedAsync();
                var trial = new Trial(FaultyClient.Around(client), observer, fault, callers);
                try
                {
                    await trial.RunAsync(row, index, async () =>
                    {
                        await SessionEnder.EndAsync(network, session);
                        await Wait.UntilAsync(() => client.Session is { } next && next != session);
                    });
                }
                catch (Exception exception)
                {
                    throw new InvalidOperationException($"{fault} at request {index}, {trial.Failed}", exception);
                }
                if (trial.Failed is null)
                    return index;
            }
            throw new InvalidOperationException($"the row sends more than {MaxRequests} requests");
        }));
        Assert.All(requests, static count => Assert.NotEqual(0, count));
        output.WriteLine($"{requests.Sum()} faults");
    }
}
