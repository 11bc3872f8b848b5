import java.util.ArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.recipes.queue.QueueBuilder;
import org.apache.curator.framework.recipes.queue.QueueConsumer;
import org.apache.curator.framework.recipes.queue.QueueSerializer;
import org.apache.curator.framework.state.ConnectionState;
import org.apache.curator.retry.RetryNTimes;

/** The consumers of queues.py with Curator. Usage: SERVERS queue CONSUMERSxELEMENTS SECONDS */
final class QueueLoad implements QueueConsumer<byte[]>, QueueSerializer<byte[]> {
    private final CountDownLatch remaining;

    private QueueLoad(int elements) {
        remaining = new CountDownLatch(elements);
    }

    public static void main(String[] arguments) throws Exception {
        String[] servers = arguments[0].split(","), shape = arguments[2].split("x");
        int elements = Integer.parseInt(shape[1]);
        var load = new QueueLoad(elements);
        var clients = new ArrayList<CuratorFramework>();
        for (int i = 0; i < Integer.parseInt(shape[0]); i++) {
            clients.add(CuratorFrameworkFactory.newClient(servers[i % servers.length], new RetryNTimes(100, 100)));
            clients.get(i).start();
            clients.get(i).blockUntilConnected();
        }
        long began = System.nanoTime();
        for (CuratorFramework client : clients)
            QueueBuilder.builder(client, load, load, "/queue").lockPath("/claims").buildQueue().start();
        load.remaining.await(Long.parseLong(arguments[3]), TimeUnit.SECONDS);
        System.out.println((elements - load.remaining.getCount()) + " " + (System.nanoTime() - began) / 1e9);
        Thread.sleep(Long.MAX_VALUE);
    }

    @Override
    public void consumeMessage(byte[] element) {
        remaining.countDown();
    }

    @Override
    public void stateChanged(CuratorFramework client, ConnectionState state) {
    }

    @Override
    public byte[] serialize(byte[] element) {
        return element;
    }

    @Override
    public byte[] deserialize(byte[] bytes) {
        return bytes;
    }
}
