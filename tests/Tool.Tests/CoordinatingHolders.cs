using System.Diagnostics;

namespace Coordination.Tool.Tests;

/// <summary>Programs on kazoo and Curator that hold locks, and wait for others, on both servers while the tests look at
/// them.</summary>
public sealed class CoordinatingHolders(Servers shared) : SkippableFixture
{
    private const string Ready = "ready";

    // The contenders enter one after the other, so that the order of the queues is known.
    private const string Kazoo = """
        import sys, threading, time
        from kazoo.client import KazooClient

        def enter(recipe, path, name, queue, length, **options):
            client = KazooClient(hosts=server)
            client.start()
            contender = getattr(client, recipe)("/kazoo" + path, name, **options)
            threading.Thread(target=contender.run if recipe == "Election" else contender.acquire,
                             args=[time.sleep, 600] if recipe == "Election" else [], daemon=True).start()
            while not client.exists("/kazoo" + queue) or len(client.get_children("/kazoo" + queue)) != length:
                time.sleep(0.01)

        for server in sys.argv[1:]:
            enter("Lock", "/lock", "one", "/lock", 1)
            enter("Lock", "/lock", "two", "/lock", 2)
            enter("ReadLock", "/shared", "reader 1", "/shared", 1)
            enter("ReadLock", "/shared", "reader 2", "/shared", 2)
            enter("WriteLock", "/shared", "writer", "/shared", 3)
            enter("ReadLock", "/shared", "reader 3", "/shared", 4)
            enter("Election", "/election", "first", "/election", 1)
            enter("Election", "/election", "second", "/election", 2)
            enter("Semaphore", "/semaphore", "a", "/semaphore", 1, max_leases=2)
            enter("Semaphore", "/semaphore", "b", "/semaphore", 2, max_leases=2)
            enter("Semaphore", "/semaphore", "c", "/semaphore-__lock__", 1, max_leases=2)
        print("ready", flush=True)
        sys.stdin.readline()
        """;

    private const string Curator = """
        import java.util.concurrent.Callable;
        import org.apache.curator.framework.*;
        import org.apache.curator.framework.recipes.leader.*;
        import org.apache.curator.framework.recipes.locks.*;
        import org.apache.curator.retry.RetryOneTime;

        class Holders {
            private static final String root = "/curator";
            private static String server;

            private interface Contender {
                void enter(CuratorFramework client) throws Exception;
            }

            public static void main(String[] arguments) throws Exception {
                for (String argument : arguments) {
                    server = argument;
                    enterAll();
                }
                System.out.println("ready");
                System.in.read();
                System.exit(0);
            }

            private static void enterAll() throws Exception {
                enter("one", "/mutex", 1, client -> new InterProcessMutex(client, root + "/mutex").acquire());
                enter("two", "/mutex", 2, client -> new InterProcessMutex(client, root + "/mutex").acquire());
                enter("reader", "/shared", 1, client -> shared(client, "reader").readLock().acquire());
                enter("writer", "/shared", 2, client -> shared(client, "writer").writeLock().acquire());
                enter("late reader", "/shared", 3, client -> shared(client, "late reader").readLock().acquire());
                enter("a", "/semaphore/leases", 1, client -> new InterProcessSemaphoreV2(client, root + "/semaphore", 2).acquire());
                enter("b", "/semaphore/leases", 2, client -> new InterProcessSemaphoreV2(client, root + "/semaphore", 2).acquire());
                enter("c", "/semaphore/leases", 3, client -> new InterProcessSemaphoreV2(client, root + "/semaphore", 2).acquire());
                enter("d", "/semaphore/locks", 2, client -> new InterProcessSemaphoreV2(client, root + "/semaphore", 2).acquire());
                enter("first", "/latch", 1, client -> new LeaderLatch(client, root + "/latch", "first").start());
                enter("second", "/latch", 2, client -> new LeaderLatch(client, root + "/latch", "second").start());
                enter("selected", "/selector", 1, client -> {
                    LeaderSelector selector = new LeaderSelector(client, root + "/selector", new LeaderSelectorListenerAdapter() {
                        public void takeLeadership(CuratorFramework leader) throws Exception {
                            Thread.sleep(600_000);
                        }
                    });
                    selector.setId("selected");
                    selector.start();
                });
            }

            private static InterProcessReadWriteLock shared(CuratorFramework client, String name) {
                return new InterProcessReadWriteLock(client, root + "/shared", name.getBytes());
            }

            // What a client has for its default data names it where the recipe does not.
            private static void enter(String name, String queue, int length, Contender contender) throws Exception {
                CuratorFramework client = CuratorFrameworkFactory.builder().connectString(server)
                    .defaultData(name.getBytes()).retryPolicy(new RetryOneTime(100)).build();
                client.start();
                Thread thread = new Thread(() -> {
                    try {
                        contender.enter(client);
                        Thread.sleep(600_000);
                    } catch (Exception failure) {
                        failure.printStackTrace();
                    }
                });
                thread.setDaemon(true);
                thread.start();
                while (client.checkExists().forPath(root + queue) == null
                    || client.getChildren().forPath(root + queue).size() != length) {
                    Thread.sleep(10);
                }
            }
        }
        """;

    private static readonly string[] s_jars =
    [
        "zookeeper", "zookeeper-jute", "curator-client", "curator-framework", "curator-recipes", "guava", "slf4j-api",
        "slf4j-simple", "jackson-core", "jackson-databind", "jackson-annotations", "netty-handler", "netty-transport",
        "netty-common", "netty-buffer", "netty-codec", "netty-resolver",
    ];

    private static readonly TimeSpan s_timeout = TimeSpan.FromMinutes(5);

    private readonly TemporaryDirectory _folder = new();
    private readonly TaskCompletionSource _ending = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private Task[] _programs = [];

    /// <summary>The servers on which they contend.</summary>
    public Servers Servers => Started(shared);

    protected override async Task StartAsync()
    {
        string[] servers = [Servers[ServerKind.Silo], Servers[ServerKind.ZooKeeper]];
        string python = _folder.Combine("holders.py");
        await File.WriteAllTextAsync(python, Kazoo);
        string java = _folder.Combine("Holders.java");
        await File.WriteAllTextAsync(java, Curator);
        await Task.WhenAll(
            StartAsync("python3-kazoo", new ProcessStartInfo("/usr/bin/python3", [python, .. servers])),
            StartAsync("libcurator-recipes-java", new ProcessStartInfo(
                "java",
                [
                    "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Xmx256m", "-Dorg.slf4j.simpleLogger.defaultLogLevel=error",
                    "-cp", string.Join(':', s_jars.Select(static jar => $"/usr/share/java/{jar}.jar")), java, .. servers,
                ])));
    }

    public override async ValueTask DisposeAsync()
    {
        _ending.TrySetResult();
        // A test has already failed if a program has.
        await Task.WhenAll(_programs).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _folder.Dispose();
    }

    /// <summary>Starts a program, and waits until it has entered all queues.</summary>
    private async Task StartAsync(string package, ProcessStartInfo program)
    {
        var ready = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var running = ClientProgram.RunAsync(program, package, s_timeout, async line =>
        {
            if (line != Ready)
                return null;
            ready.SetResult();
            await _ending.Task;
            return "done";
        });
        _programs = [.. _programs, running];
        if (await Task.WhenAny(ready.Task, running) == running)
            throw new InvalidOperationException($"a program has ended early: {await running}");
    }
}
