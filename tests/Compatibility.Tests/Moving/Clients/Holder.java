import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.recipes.leader.LeaderLatch;
import org.apache.curator.framework.recipes.locks.InterProcessMutex;
import org.apache.curator.framework.state.ConnectionState;
import org.apache.curator.framework.state.SessionConnectionStateErrorPolicy;
import org.apache.curator.retry.RetryNTimes;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.Watcher;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;

/** The client "java" of Holders.cs: recipes of Curator, and a watch and an ephemeral znode of the plain client. */
public class Holder {
    private static final AtomicBoolean inside = new AtomicBoolean();
    private static final int TIMEOUT = 1000 * Integer.parseInt(System.getenv("SESSION_SECONDS"));

    public static void main(String[] arguments) throws Exception {
        CuratorFramework holder = connect(arguments[0]);
        new InterProcessMutex(holder, "/held/java-lock").acquire();
        LeaderLatch latch = new LeaderLatch(holder, "/held/java-leader");
        latch.start();
        latch.await();
        Semaphore changes = new Semaphore(0);
        ZooKeeper plain = new ZooKeeper(arguments[0], TIMEOUT, event -> {
            check(event.getState() != Watcher.Event.KeeperState.Expired, "the plain session was lost");
            if (event.getType() == Watcher.Event.EventType.NodeDataChanged) {
                changes.release();
            }
        });
        plain.create("/held/java", null, ZooDefs.Ids.OPEN_ACL_UNSAFE, CreateMode.EPHEMERAL);
        CuratorFramework other = connect(arguments[0]);
        new Thread(() -> contend(holder)).start();
        new Thread(() -> contend(other)).start();
        while (!report(plain).equals("end")) {
            changes.acquire();
        }
        check(latch.hasLeadership(), "the leadership was lost");
        System.exit(0);
    }

    private static String report(ZooKeeper client) throws Exception {
        while (true) {
            try {
                byte[] data = client.getData("/counter", true, null);
                client.setData("/seen/java", data, -1);
                return new String(data);
            } catch (KeeperException.ConnectionLossException e) {
                Thread.sleep(100);
            }
        }
    }

    private static CuratorFramework connect(String servers) {
        CuratorFramework client = CuratorFrameworkFactory.builder().connectString(servers).sessionTimeoutMs(TIMEOUT)
            .retryPolicy(new RetryNTimes(600, 100)).connectionStateErrorPolicy(new SessionConnectionStateErrorPolicy()).build();
        client.getConnectionStateListenable().addListener((c, state) -> check(state != ConnectionState.LOST, "a session was lost"));
        client.start();
        return client;
    }

    private static void contend(CuratorFramework client) {
        InterProcessMutex lock = new InterProcessMutex(client, "/contended/java");
        try {
            while (true) {
                lock.acquire();
                check(inside.compareAndSet(false, true), "a lock has two holders");
                client.setData().forPath("/rounds/java");
                Thread.sleep(50);
                inside.set(false);
                lock.release();
            }
        } catch (Exception e) {
            check(false, e.toString());
        }
    }

    private static void check(boolean condition, String problem) {
        if (!condition) {
            System.out.println(problem);
            System.exit(1);
        }
    }
}
