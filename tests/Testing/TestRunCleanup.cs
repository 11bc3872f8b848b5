using System.Collections.Concurrent;

namespace Coordination.Testing;

/// <summary>Work after the last test of a process. xunit 2 has no fixture for an assembly, and the test runner does not wait for a
/// handler of <see cref="AppDomain.ProcessExit"/>.</summary>
public static class TestRunCleanup
{
    private static readonly ConcurrentQueue<Func<Task>> s_actions = new();

    public static void Add(Func<Task> action) => s_actions.Enqueue(action);

    internal static Task RunAsync() => Task.WhenAll(s_actions.Select(static action => action()));
}
