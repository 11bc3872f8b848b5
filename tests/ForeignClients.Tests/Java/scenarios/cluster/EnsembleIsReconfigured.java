import org.apache.curator.framework.CuratorFramework;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.ZooKeeperMain;
import org.apache.zookeeper.data.Stat;

/** Curator and ZooKeeper's shell add and remove an observer that does not run, and another client follows. */
final class EnsembleIsReconfigured {
    private static final String OBSERVER = "server.9=127.0.0.1:1:2:observer";

    public static void main(String[] arguments) {
        Scenario.run(arguments, scenario -> play(scenario, arguments[0]));
    }

    private static void play(Scenario scenario, String servers) throws Exception {
        CuratorFramework operator = scenario.client();
        CuratorFramework other = scenario.client();
        Scenario.await("three voters are known", () -> other.getCurrentConfig().getVotingMembers().size() == 3);
        try {
            operator.reconfig().joining(OBSERVER).forEnsemble();
            Scenario.check(false, "a reconfig needs the superuser");
        } catch (KeeperException.NoAuthException expected) {
            operator.getZookeeperClient().getZooKeeper().addAuthInfo("digest", Scenario.bytes("super:test"));
        }

        Stat stat = new Stat();
        long version = other.getCurrentConfig().getVersion();
        byte[] config = operator.reconfig().joining(OBSERVER).storingStatIn(stat).fromConfig(version).forEnsemble();
        Scenario.checkEqual(Scenario.text(config), Scenario.text(operator.getConfig().forEnsemble()), "the response");
        Scenario.checkEqual(stat, operator.checkExists().forPath("/zookeeper/config"), "the Stat of the response");
        Scenario.await("the observer is known", () -> other.getCurrentConfig().getObservingMembers().containsKey(9L));

        ZooKeeperMain shell = new ZooKeeperMain(new String[] {"-server", servers, "-waitforconnection"});
        shell.executeLine("addauth digest super:test");
        shell.executeLine("reconfig -remove 9");
        Scenario.await("the observer is gone", () -> other.getCurrentConfig().getObservingMembers().isEmpty());
    }
}
