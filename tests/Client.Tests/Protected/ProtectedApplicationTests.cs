using System.Reflection;
using Coordination.Client.Tests.Hosting;
using Coordination.Client.Tests.Jobs.Firing;
using Coordination.Client.Tests.Providers;
using Coordination.Protocol;
using Xunit.Sdk;
using Xunit.v3;

namespace Coordination.Client.Tests.Protected;

/// <summary>Runs the tests of hosting and recipes again: through Orleans, below a root, with a login and a default ACL.</summary>
/// <remarks>Each first runs as usual, and leaves its znodes as another application with the same names.</remarks>
public sealed class ProtectedApplicationTests(Servers servers, ITestOutputHelper output) : ClientTest(servers)
{
    private static readonly string[] s_folders = ["Hosting", "Recipes", "Jobs", "Partitions"];
    private static readonly Type[] s_providers = [typeof(GrainStorageTests), typeof(ReminderTests)];

    // The addresses or the logins are their subject, they start their own server, or they use only Apache ZooKeeper.
    private static readonly string[] s_leftOut =
    [
        nameof(ConnectionStringTests), nameof(MultipleClusterTests),
        nameof(HostingTests.Configuration_can_create_its_own_client),
        nameof(Jobs.RecurringJobTests.Ten_thousand_jobs_send_no_requests_between_ticks),
        nameof(Recipes.Errors.ErrorTableTests.Consumers_survive_each_fault_on_ZooKeeper),
        nameof(Recipes.Errors.ErrorTableTests.No_znode_is_open_below_a_protected_root),
        nameof(Recipes.LockProviderTests.Any_text_is_a_name),
    ];

    private static readonly SortedDictionary<string, Case> s_cases =
        new(FindCases().ToDictionary(static one => one.Name), StringComparer.Ordinal);

    private readonly Servers _servers = servers;

    public static TheoryData<string> All => [.. s_cases.Keys];

    /// <summary>Quick tests of most classes. The number is the row of a theory.</summary>
    public static TheoryData<string> Sample =>
    [
        "BarrierAndGroupTests.Barrier_blocks_until_it_is_removed 0",
        "ConfiguredJobTests.Invalid_entry_is_reported_and_stops_no_job 0",
        "ConfiguredJobTests.Open_tick_of_a_removed_job_raises_no_alert_and_can_be_cancelled 0",
        "EntryProblemTests.Ambiguous_start_becomes_valid_when_it_has_passed 0",
        "GrainStorageTests.Concurrent_activations_lose_no_update 0",
        "IncompleteConfigurationTests.Broken_file_keeps_its_jobs_until_a_valid_one_removes_them 0",
        "IncompleteConfigurationTests.Jobs_wait_for_the_first_load_and_report_that 0",
        "JobDeploymentTests.Tick_that_has_moved_twice_serves_and_reruns_its_dependent 0",
        "JobIdentityTests.Jobs_of_released_instances_keep_their_paths 0",
        "JobOperationTests.Cancelled_run_fails_without_a_retry 0",
        "JobPolicyTests.Another_spelling_of_the_schedule_drops_no_tick 0",
        "JobPolicyTests.Ticks_during_a_run_follow_the_policy 0",
        "JobRecordTests.Change_drops_a_tick_that_it_moves_into_the_past 0",
        "JobRecordTests.Replacement_serves_only_the_same_period 0",
        "LeaderTests.Selector_leads_again_when_task_loses_session 0",
        "LockProviderTests.Lock_has_one_holder 0",
        "LockTests.Semaphore_limits_number_of_leases 0",
        "QueueClaimTests.Element_costs_three_requests_with_any_number_of_consumers 0",
        "QueueOptionTests.Successors_are_added_only_with_the_claim 0",
        "RecurringJobTests.Constructed_tick_is_held_until_its_token_is_cancelled 0",
        "RejectionTests.Candidate_continues_after_rejected_creates 0",
        "SharedSessionTests.Newest_node_of_a_path_takes_over_its_znode 0",
        "StaleTickTests.Resume_ends_a_wait_only_after_a_pause 0",
        "ValueTests.Cached_value_follows_changes_and_is_set_only_if_current 0",
    ];

    [Theory]
    [Trait("Length", "long")]
    [MemberData(nameof(Sample))]
    public Task Sample_passes_in_a_protected_application(string test) => RunBesideAnotherAsync(s_cases[test]);

    [Theory]
    [Trait("Length", "release")]
    [Trait("Part", "protected")]
    [MemberData(nameof(All))]
    public Task Test_passes_in_a_protected_application(string test) => RunBesideAnotherAsync(s_cases[test]);

    private static IEnumerable<Case> FindCases() =>
        from type in typeof(ClientTest).Assembly.GetExportedTypes()
        where type.IsSubclassOf(typeof(ClientTest)) || type == typeof(FiringTests)
        where !type.IsAbstract && !s_leftOut.Contains(type.Name)
        where s_folders.Intersect(type.Namespace!.Split('.')).Any() || s_providers.Contains(type)
        from method in type.GetMethods()
        where method.IsDefined(typeof(FactAttribute)) && !s_leftOut.Contains(method.Name) && !HasLength(method, "release")
        from row in RowsOf(method).DefaultIfEmpty([]).Index()
        where row.Item.OfType<ServerKind>().All(static kind => kind == ServerKind.Silo)
        select new Case($"{type.Name}.{method.Name} {row.Index}", method, row.Item);

    // All sources of rows complete at once.
    private static IEnumerable<object?[]> RowsOf(MethodInfo method) => method.GetCustomAttributes<DataAttribute>()
        .SelectMany(data => data.GetData(method, new DisposalTracker()).AsTask().Result).Select(static row => row.GetData());

    private static bool HasLength(MethodInfo method, string length) =>
        method.CustomAttributes.Concat(method.ReflectedType!.CustomAttributes).Any(trait =>
            trait.AttributeType == typeof(TraitAttribute) && length.Equals(trait.ConstructorArguments[1].Value));

    private static async Task ExpectProtectedAsync(ICoordinationClient owner, ICoordinationClient stranger, string path)
    {
        Func<Task>[] attempts =
        [
            async () => await stranger.GetDataAsync(path),
            async () => await stranger.SetDataAsync(path, "changed"),
            async () => await stranger.CreateAsync($"{path}/added"),
            async () => await stranger.SetAclAsync(path, [Acl.Open]),
        ];
        await Task.WhenAll(attempts.Select(attempt => ExpectDeniedAsync(path, attempt)));
        // Some tests take the permission to read from the owner, too.
        var children = (await owner.BeginRead().GetChildren(path).ReadAsync()).OfType<ChildrenRead>();
        foreach (string[] some in children.SelectMany(static list => list.Names, (_, name) => $"{path}/{name}").Chunk(16))
        {
            await Task.WhenAll(some.Select(child => ExpectDeniedAsync(child, async () => await stranger.DeleteAsync(child))));
            await Task.WhenAll(some.Select(child => ExpectProtectedAsync(owner, stranger, child)));
        }
    }

    // The server deletes containers and ephemeral znodes at any time.
    private static async Task ExpectDeniedAsync(string path, Func<Task> attempt)
    {
        var failure = await Record.ExceptionAsync(attempt);
        Assert.True(failure is AccessDeniedException or NoNodeException, $"{path} is open: {failure?.Message ?? "no error"}");
    }

    private async Task RunBesideAnotherAsync(Case test)
    {
        output.WriteLine($"{test.Name}: {string.Join(", ", test.Arguments)}");
        string prefix = NewPath()[..^4];
        await RunAsync(test, new TestApplication(prefix, access: null));

        var access = new ProtectedAccess(_servers.Gateway, (await _servers.GetOrleansClientAsync()).Grains);
        await using var stranger = await ConnectAsync(ServerKind.Silo);
        await using var owner = await ConnectAsync(Options(ServerKind.Silo) with { Credentials = [ProtectedAccess.Login] });
        await using (var founder = await ConnectAsync(access.Connect(Options(ServerKind.Silo))))
            await founder.EnsurePathAsync("/");
        // The streams also show the znodes that are gone by the end of the test.
        string end = NewPath();
        long from = (await stranger.CreateAsync(end)).Stat.Czxid;
        var exposed = ReadWritesAsync(stranger, access.Root);
        var foreign = ReadWritesAsync(owner, prefix);

        await RunAsync(test, new TestApplication(prefix, access));

        await stranger.DeleteAsync(end);
        Assert.Equal("", string.Join(", ", await Wait.ForAsync(exposed)));
        Assert.Equal("", string.Join(", ", await Wait.ForAsync(foreign)));
        await ExpectProtectedAsync(owner, stranger, access.Root);

        Task<List<string>> ReadWritesAsync(ICoordinationClient client, string start) => client.WatchChangesAsync("/", from)
            .TakeWhile(change => change.Path != end)
            .Where(change => change.Kind != ZnodeChangeKind.Deleted && change.Path.StartsWith(start, StringComparison.Ordinal))
            .Select(static change => change.Path).ToListAsync().AsTask();
    }

    private async Task RunAsync(Case test, TestApplication application)
    {
        TestApplication.Current.Value = application;
        object instance = Create(test.Method.ReflectedType!);
        var lifetime = instance as IAsyncLifetime;
        await (lifetime?.InitializeAsync() ?? ValueTask.CompletedTask);
        try
        {
            object?[] arguments = TypeHelper.ConvertArguments(
                test.Method.ResolveMethodArguments(test.Arguments),
                [.. test.Method.GetParameters().Select(static parameter => parameter.ParameterType)]);
            if (test.Method.Invoke(instance, BindingFlags.DoNotWrapExceptions, null, arguments, null) is Task running)
                await running;
        }
        finally
        {
            await (lifetime?.DisposeAsync() ?? ValueTask.CompletedTask);
            (instance as IDisposable)?.Dispose();
        }
    }

    private object Create(Type type)
    {
        // The tests of Quartz.NET 4 compile this class, too, so it is no ClientTest.
        if (type == typeof(FiringTests))
            return new FiringTests(new() { Application = Options(ServerKind.Silo, NewPath()) });
        var constructor = type.GetConstructors().Single();
        return constructor.Invoke(constructor.GetParameters().Length == 1 ? [_servers] : [_servers, output]);
    }

    private sealed record Case(string Name, MethodInfo Method, object?[] Arguments);
}
