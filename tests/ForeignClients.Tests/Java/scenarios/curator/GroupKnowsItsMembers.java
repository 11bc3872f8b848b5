import java.util.Set;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.recipes.nodes.GroupMember;

/** GroupMember: members see each other, still after a restart, and see who leaves. */
final class GroupKnowsItsMembers {
    private static final String PATH = "/group";
    private static final String RED = PATH + "/red";

    public static void main(String[] arguments) {
        Scenario.run(arguments, scenario -> {
            CuratorFramework one = scenario.client();
            CuratorFramework other = scenario.client();
            GroupMember red = new GroupMember(one, PATH, "red", Scenario.bytes("1"));
            GroupMember green = new GroupMember(other, PATH, "green", Scenario.bytes("2"));
            red.start();
            green.start();
            awaitMembers(red, Set.of("red", "green"));
            awaitMembers(green, Set.of("red", "green"));
            int version = one.checkExists().forPath(RED).getVersion();
            scenario.restartServer();
            // After a reconnection, another thread of the recipe writes its data again. It could overwrite the new data.
            Scenario.await("the member has written its data again", () -> one.checkExists().forPath(RED).getVersion() > version);
            red.setThisData(Scenario.bytes("3"));
            Scenario.checkEqual("3", Scenario.text(one.getData().forPath(RED)), "the stored data");
            Scenario.await("data of another member", () -> "3".equals(Scenario.text(green.getCurrentMembers().get("red"))));
            red.close();
            awaitMembers(green, Set.of("green"));
            green.close();
        });
    }

    private static void awaitMembers(GroupMember member, Set<String> expected) throws Exception {
        Scenario.await("the members are " + expected, () -> member.getCurrentMembers().keySet().equals(expected));
    }
}
