using System.Text;
using Coordination.Client.Recipes;
using Quota = Coordination.Client.Tests.Recipes.ValueTests.Quota;

namespace Coordination.Client.Tests.Recipes.Errors;

/// <summary>The rows of the recipes that store data: queues, barriers, values, nodes and caches.</summary>
internal static class DataRows
{
    private const int Elements = 4;

    private static readonly byte[] _data = "data"u8.ToArray();

    public static RecipeRow[] All => [.. Queues, .. Barriers, .. Values, .. Nodes];

    private static RecipeRow[] Queues =>
    [
        new("put", "DistributedQueue.PutAsync DistributedQueue.PutWithPriorityAsync DistributedQueue.PutDelayedAsync "
            + "DistributedQueue.PutAllAsync", static async (trial, _) =>
        {
            var queue = Queue(trial, trial.Client);
            await queue.PutAllAsync([_data], trial.Client.BeginTransaction());
            trial.Done();
            await queue.PutAsync(_data);
            trial.Done();
            await queue.PutWithPriorityAsync(_data, 1);
            trial.Done();
            await queue.PutDelayedAsync(_data, DateTimeOffset.UnixEpoch);
            trial.Done();
        })
        {
            MayReport = RecipeRow.Always,
            // The read of the ids follows a put that has succeeded.
            MayIgnore = static request => request.Path.Contains("/queue/queue-0", StringComparison.Ordinal),
            Check = static async trial => trial.AssertEffects(await CountAsync(trial, "/queue")),
        },
        new("take", "DistributedQueue.TakeAsync QueueItem.DisposeAsync QueueItem.CompleteAsync", static async (trial, _) =>
        {
            foreach (bool completes in (bool[])[false, true])
            {
                await using var item = await Queue(trial, trial.Client).TakeAsync();
                await trial.HoldAsync(item.FencingToken, static () => false);
                var claim = await trial.Observer.ExistsAsync($"{trial.Path}/claims/queue-{item.Data.Span[0]:D10}");
                Assert.True(claim?.Czxid == item.FencingToken || trial.HasEndedSession, "the claim is not the caller's");
                if (!completes)
                    continue;
                bool isCompleted = await item.CompleteAsync();
                Assert.True(isCompleted || trial.HasEndedSession, "the claim was lost");
                trial.Done(isCompleted);
            }
        })
        {
            Prepare = static async trial => await Queue(trial, trial.Observer).PutAllAsync(
                Enumerable.Range(0, Elements).Select(static i => (ReadOnlyMemory<byte>)new[] { (byte)i }),
                trial.Observer.BeginTransaction()),
            Check = static async trial => trial.AssertEffects(Elements - await CountAsync(trial, "/queue")),
        },
        new("attempts", "QueueItem.FailAsync QueueItem.ReleaseAsync DistributedQueue.RunAsync", static (trial, caller) =>
            trial.RunUntilWorkStopsAsync(async stop =>
            {
                var queue = Retrying(trial, trial.Client, caller);
                await (await queue.TakeAsync()).ReleaseAsync();
                await (await queue.TakeAsync()).FailAsync("first");
                await (await queue.TakeAsync()).FailAsync("second");
                await queue.RunAsync(
                    (item, _) =>
                    {
                        item.MarkComplete();
                        return stop.CancelAsync();
                    },
                    stop.Token);
            }))
        {
            Prepare = static trial =>
                Task.WhenAll(Enumerable.Range(0, trial.Callers).Select(caller => Retrying(trial, trial.Observer, caller)
                .PutAllAsync(Enumerable.Repeat<ReadOnlyMemory<byte>>(_data, Elements), trial.Observer.BeginTransaction())
                .AsTask())),
            Check = static async trial =>
                Assert.InRange(
                    await CountAsync(trial, "/queue0") + await CountAsync(trial, "/queue0-dead"), Elements - 1, Elements),
        },
        new("take within a limit", "DistributedQueue.TakeAsync QueueItem.CompleteAsync", static async (trial, _) =>
        {
            var options = new DistributedQueueOptions { LimitPath = trial.Path + "/limit" };
            var queue = new DistributedQueue(trial.Client, trial.Path + "/queue", trial.Path + "/claims", options);
            await using var item = await queue.TakeAsync();
            await trial.HoldAsync(item.FencingToken, () => item.Lease!.IsHeld);
            item.Transaction.SetData(trial.Path + "/done", default);
            item.AddSuccessor(new DistributedQueue(trial.Client, trial.Path + "/next/queue", trial.Path + "/next/claims"), _data);
            trial.Done(await item.CompleteAsync());
        })
        {
            Prepare = static async trial =>
            {
                await Queue(trial, trial.Observer).PutAllAsync([_data, _data], trial.Observer.BeginTransaction());
                await trial.Observer.CreateAsync(trial.Path + "/limit", "1");
                await trial.Observer.CreateAsync(trial.Path + "/done");
            },
            MayIgnore = LockRows.IsOptionalWithCount,
            Check = static async trial =>
            {
                int done = (await trial.Observer.GetDataAsync(trial.Path + "/done")).Version;
                trial.AssertEffects(done);
                Assert.Equal((2 - done, done), (await CountAsync(trial, "/queue"), await CountAsync(trial, "/next/queue")));
            },
        },
        new("permanent failure", "QueueItem.FailPermanentlyAsync", static async (trial, _) =>
        {
            await using var item = await Queue(trial, trial.Client).TakeAsync();
            var along = trial.Client.BeginTransaction().SetData(trial.Path + "/failed", default);
            trial.Done(await item.FailPermanentlyAsync("invalid", along));
        })
        {
            Prepare = static async trial =>
            {
                await Queue(trial, trial.Observer).PutAllAsync([_data, _data], trial.Observer.BeginTransaction());
                await trial.Observer.CreateAsync(trial.Path + "/failed");
            },
            Check = static async trial =>
            {
                int failed = (await trial.Observer.GetDataAsync(trial.Path + "/failed")).Version;
                trial.AssertEffects(failed);
                Assert.Equal((2 - failed, failed), (await CountAsync(trial, "/queue"), await CountAsync(trial, "/queue-dead")));
            },
        },
        new("cancellation", "DistributedQueue.CancelAsync", static async (trial, caller) =>
        {
            await Retrying(trial, trial.Observer, caller).PutAsync(_data);
            // A wrapper does not know the root of its client, so it computes other ids than the observer.
            string path = $"{trial.Path}/queue{caller}/queue-0000000000";
            var id = ElementId.Of(trial.Client, path, (await trial.Observer.ExistsAsync(path))!.Value);
            Assert.True(await Retrying(trial, trial.Client, caller).CancelAsync(id));
            trial.Done();
        })
        {
            MayReport = RecipeRow.Always,
            Check = static async trial =>
                trial.AssertEffects(trial.Callers - await CountAsync(trial, "/queue0") - await CountAsync(trial, "/queue1")),
        },
        new("dead letters", "DeadLetters.ReadAsync DeadLetters.PutBackAsync", static async (trial, _) =>
        {
            var letters = Retrying(trial, trial.Client, 0).DeadLetters;
            await foreach (var letter in letters.ReadAsync())
                await letters.PutBackAsync(letter.Name);
        })
        {
            Prepare = static async trial =>
            {
                var queue = Retrying(trial, trial.Observer, 0);
                await queue.PutAsync(_data);
                await (await queue.TakeAsync()).DisposeAsync();
                await (await queue.TakeAsync()).DisposeAsync();
            },
            MayReport = RecipeRow.Always,
            Check = static async trial =>
                Assert.Equal(1, await CountAsync(trial, "/queue0") + await CountAsync(trial, "/queue0-dead")),
        },
        new("many dead letters", "DeadLetters.ReadPageAsync DeadLetters.PutBackManyAsync DeadLetters.PutBackAllAsync "
            + "DeadLetters.DeleteManyAsync DeadLetters.DeleteAllAsync", static async (trial, _) =>
        {
            var letters = Retrying(trial, trial.Client, 0).DeadLetters;
            await letters.ReadPageAsync(null, 1);
            await letters.PutBackAllAsync();
            await Retrying(trial, trial.Client, 1).DeadLetters.DeleteAllAsync();
        })
        {
            Prepare = static async trial =>
            {
                foreach (var (index, queue) in "001".Index())
                    await trial.Observer.EnsurePathAsync($"{trial.Path}/queue{queue}-dead/dead-{index:x16}/cause");
            },
            MayReport = RecipeRow.Always,
            Check = static async trial =>
                Assert.Equal(2, await CountAsync(trial, "/queue0") + await CountAsync(trial, "/queue0-dead")),
        },
        new("protected create", "ProtectedCreate.CreateProtectedAsync", static async (trial, _) =>
        {
            await trial.Client.CreateProtectedAsync(trial.Path, "name-", _data, CreateOptions.PersistentSequential);
            trial.Done();
        })
        {
            Prepare = static async trial => await trial.Observer.CreateAsync(trial.Path),
            MayReport = static fault => fault is RequestFault.Rejected or RequestFault.SessionEnded,
            Check = static async trial => trial.AssertEffects(await CountAsync(trial, "")),
        },
    ];

    private static RecipeRow[] Barriers =>
    [
        new("set and lift", "DistributedBarrier.SetAsync DistributedBarrier.LiftAsync", static async (trial, caller) =>
        {
            string path = $"{trial.Path}/{caller}";
            await new DistributedBarrier(trial.Client, path).SetAsync();
            Assert.NotNull(await trial.Observer.ExistsAsync(path));
            await new DistributedBarrier(trial.Client, path).LiftAsync();
            Assert.Null(await trial.Observer.ExistsAsync(path));
        })
        {
            MayReport = RecipeRow.Always,
        },
        new("wait at a barrier", "DistributedBarrier.WaitAsync", static async (trial, _) =>
        {
            var waiting = new DistributedBarrier(trial.Client, trial.Path).WaitAsync();
            await new DistributedBarrier(trial.Observer, trial.Path).LiftAsync();
            await waiting;
        })
        {
            Prepare = static async trial => await trial.Observer.CreateAsync(trial.Path),
        },
        new("double barrier", "DoubleBarrier.EnterAsync DoubleBarrier.LeaveAsync", static async (trial, _) =>
        {
            var barrier = new DoubleBarrier(trial.Client, trial.Path, trial.Callers);
            await barrier.EnterAsync(trial.Abandoned.Token);
            await barrier.LeaveAsync(trial.Abandoned.Token);
        })
        {
            MayReport = static fault => fault == RequestFault.SessionEnded,
            Check = static async trial =>
                Assert.True(
                    trial.HasEndedSession || trial.HasFailedPermanently || await CountAsync(trial, "") == 0, "it stays open"),
        },
    ];

    private static RecipeRow[] Values =>
    [
        Increments("counter", "AtomicCounter.AddAsync AtomicCounter.GetAsync",
            static async (client, path) => await new AtomicCounter(client, path).AddAsync(1) > 0,
            static async (client, path) => await new AtomicCounter(client, path).GetAsync()),
        Increments("update", "AtomicValue.UpdateAsync AtomicValue.GetAsync",
            static async (client, path) => !(await new AtomicValue(client, path).UpdateAsync(Longer)).IsEmpty, LengthAsync),
        Increments("compare and set", "AtomicValue.TrySetAsync", static async (client, path) =>
        {
            var read = await new AtomicValue(client, path).GetAsync();
            return await new AtomicValue(client, path).TrySetAsync(Longer(read?.Data ?? default), read);
        }, LengthAsync),
        Increments("configuration", "VersionedConfiguration.UpdateAsync VersionedConfiguration.GetAsync",
            static async (client, path) =>
                (await Configuration(client, path).UpdateAsync(static old => new Quota((old?.Cpu ?? 0) + 1, 0))).Cpu > 0,
            static async (client, path) => (await Configuration(client, path).GetAsync()).Value?.Cpu ?? 0),
        Increments("cached compare and set", "CachedValue.StartAsync CachedValue.TrySetAsync CachedValue.DisposeAsync",
            static async (client, path) =>
            {
                await using var value = await CachedValue.StartAsync(client, path);
                return value.Current is null && await value.TrySetAsync(new byte[1]);
            }, LengthAsync) with
        {
            MayIgnore = IsRefresh,
        },
        Increments("cached update", "CachedValue.UpdateAsync", static async (client, path) =>
        {
            await using var value = await CachedValue.StartAsync(client, path);
            return !(await value.UpdateAsync(Longer)).IsEmpty;
        }, LengthAsync) with
        {
            MayIgnore = IsRefresh,
        },
        new("set", "AtomicValue.SetAsync AtomicCounter.SetAsync", static async (trial, _) =>
        {
            await new AtomicValue(trial.Client, trial.Path + "/value").SetAsync(_data);
            Assert.Equal(_data.Length, await LengthAsync(trial.Observer, trial.Path + "/value"));
            await new AtomicCounter(trial.Client, trial.Path + "/counter").SetAsync(7);
            Assert.Equal(7, await new AtomicCounter(trial.Observer, trial.Path + "/counter").GetAsync());
        })
        {
            MayReport = RecipeRow.Always,
        },
        new("lists", "DistributedLock.GetContendersAsync LeaderLatch.GetCandidatesAsync LeaderSelector.GetCandidatesAsync "
            + "PartitionGroup.GetOwnerAsync DistributedJob.GetResultsAsync", static async (trial, _) =>
        {
            string path = PartitionAssignment.LockPath(trial.Path, 0);
            Assert.Equal(["one"], await new DistributedLock(trial.Client, path).GetContendersAsync());
            Assert.Equal(["one"], await LeaderLatch.GetCandidatesAsync(trial.Client, path));
            Assert.Equal(["one"], await new LeaderSelector(trial.Client, path).GetCandidatesAsync());
            Assert.Equal("one", await new PartitionGroup(trial.Client, trial.Path, 1).GetOwnerAsync(0));
            Assert.Single(await Job(trial, trial.Client).GetResultsAsync());
        })
        {
            MayReport = RecipeRow.Always,
            Prepare = static async trial =>
            {
                await trial.Observer.EnsurePathAsync(PartitionAssignment.LockPath(trial.Path, 0));
                await trial.Observer.CreateAsync(PartitionAssignment.LockPath(trial.Path, 0) + "/lock-0000000000", "one");
                await Job(trial, trial.Observer).RunTickAsync(DateTimeOffset.UtcNow, static (_, _) => Task.CompletedTask);
            },
        },
    ];

    private static RecipeRow[] Nodes =>
    [
        Node("ephemeral node", CreateOptions.Ephemeral),
        Node("persistent node", CreateOptions.Persistent),
        new("group", "GroupMember.JoinAsync GroupMember.SetData GroupMember.DisposeAsync", static async (trial, caller) =>
        {
            await using var member = await GroupMember.JoinAsync(trial.Client, trial.Path, $"{caller}");
            member.SetData(_data);
            await Wait.UntilAsync(() => member.Members.GetValueOrDefault($"{caller}").Length == _data.Length);
        })
        {
            MayReport = RecipeRow.Always,
            MayIgnore = IsRefresh,
        },
        new("registry", "ServiceRegistry.RegisterAsync ServiceRegistry.FollowAsync ServiceRegistration.Update "
            + "ServiceRegistration.DisposeAsync ServiceInstances.DisposeAsync", static async (trial, caller) =>
        {
            var registry = new ServiceRegistry<Quota>(trial.Client, trial.Path, ValueTests.QuotaJson.Default.Quota);
            await using var registration = await registry.RegisterAsync("service", $"{caller}", new Quota(1, 1));
            await using var instances = await registry.FollowAsync("service");
            registration.Update(new Quota(2, 2));
            await Wait.UntilAsync(() => instances.Known.GetValueOrDefault($"{caller}")?.Cpu == 2);
        })
        {
            MayReport = RecipeRow.Always,
            MayIgnore = IsRefresh,
        },
        new("caches", "ZnodeCache.StartAsync ZnodeCache.DisposeAsync LeaderObserver.StartAsync LeaderObserver.DisposeAsync",
            static async (trial, caller) =>
            {
                await using var cache = await ZnodeCache.StartAsync(trial.Client, trial.Path, CacheScope.Tree);
                await using var election = await LeaderObserver.StartAsync(trial.Client, trial.Path);
                var created = await trial.Observer.CreateAsync(trial.Path + "/latch-", "one", CreateOptions.PersistentSequential);
                await Wait.UntilAsync(() => cache.TryGet(created.Path, out _) && election.Leader == "one" && !cache.IsStale);
            })
        {
            Prepare = static async trial => await trial.Observer.CreateAsync(trial.Path),
            MayReport = RecipeRow.Always,
            MayIgnore = IsRefresh,
        },
    ];

    // A cache may be disposed before it has received the error of a read.
    internal static bool IsRefresh(SentRequest request) =>
        request.Method is nameof(ICoordinationClient.GetDataAsync) or nameof(ICoordinationClient.GetChildrenAsync);

    private static DistributedQueue Queue(Trial trial, ICoordinationClient client) =>
        new(client, trial.Path + "/queue", trial.Path + "/claims", new() { MaxAttempts = null });

    private static DistributedQueue Retrying(Trial trial, ICoordinationClient client, int number) => new(
        client, $"{trial.Path}/queue{number}", $"{trial.Path}/claims{number}",
        new() { MaxAttempts = 2, RetryDelay = TimeSpan.Zero });

    private static DistributedJob Job(Trial trial, ICoordinationClient client) =>
        new(client, trial.Path + "/job", JobSchedule.Every(TimeSpan.FromHours(1)));

    private static VersionedConfiguration<Quota> Configuration(ICoordinationClient client, string path) =>
        new(client, path, ValueTests.QuotaJson.Default.Quota);

    private static ReadOnlyMemory<byte> Longer(ReadOnlyMemory<byte> old) => new byte[old.Length + 1];

    private static async Task<long> LengthAsync(ICoordinationClient client, string path) =>
        (await new AtomicValue(client, path).GetAsync())?.Data.Length ?? 0;

    private static async Task<int> CountAsync(Trial trial, string below) =>
        (await OptionalRead.ChildrenAsync(trial.Observer, trial.Path + below, default)).Count;

    /// <summary>Each caller tries twice to raise a number by one: first the znode is missing, then it exists.</summary>
    private static RecipeRow Increments(
        string name, string operations, Func<ICoordinationClient, string, Task<bool>> increment,
        Func<ICoordinationClient, string, Task<long>> read) => new(name, operations, async (trial, _) =>
        {
            trial.Done(await increment(trial.Client, trial.Path));
            trial.Done(await increment(trial.Client, trial.Path));
            await read(trial.Client, trial.Path);
        })
        {
            MayReport = RecipeRow.Always,
            Check = async trial => trial.AssertEffects(await read(trial.Observer, trial.Path)),
        };

    /// <summary>All callers keep the same znode.</summary>
    private static RecipeRow Node(string name, CreateOptions options) => new(
        name, "PersistentNode.CreatedAsync PersistentNode.SetData PersistentNode.DisposeAsync", async (trial, caller) =>
        {
            await using var node = new PersistentNode(trial.Client, trial.Path + "/node", _data, options);
            await node.CreatedAsync();
            node.SetData(Encoding.UTF8.GetBytes($"{caller}"));
            await Wait.UntilAsync(
                async () => (await OptionalRead.DataAsync(trial.Observer, node.Path, default))?.Text == $"{caller}");
        })
    {
        Check = static async trial => Assert.Equal(0, await CountAsync(trial, "")),
    };
}
