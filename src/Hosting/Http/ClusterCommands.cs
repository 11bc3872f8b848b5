using System.Text.Json;
using Coordination.Server.Cluster;
using Coordination.Storage;
using Coordination.ZooKeeperFrontend.Serving;

namespace Coordination.Hosting.Http;

/// <summary>The commands of the AdminServer for an ensemble, with ZooKeeper's field names.</summary>
internal sealed class ClusterCommands(ClusterView cluster, ServingState serving)
{
    // In read-only mode, ZooKeeper answers like a standalone server. What a silo knows about the others is out of date then.
    private bool IsInEnsemble => cluster.ReportsMembers && serving.Mode == ServingMode.ReadWrite;

    private IReadOnlyList<ClusterMember> Members => IsInEnsemble ? cluster.Members : [];

    public void WriteLeader(AdminResponse response)
    {
        if (!IsInEnsemble)
        {
            response.Error = "server is not initialized";
            return;
        }
        var json = response.Json;
        json.WriteBoolean("is_leader", cluster.IsLeader);
        json.WriteNumber("leader_id", cluster.Leader?.Number ?? -1);
        json.WriteString("leader_ip", cluster.Leader is { } leader ? ConfigText.HostOf(leader.Entry.ClientAddress) : "");
    }

    public void WriteVotingView(Utf8JsonWriter json)
    {
        json.WriteStartObject("current_config");
        foreach (var member in Members.Where(static member => member.Role == SiloRole.Participant))
        {
            json.WriteStartObject($"{member.Id}");
            Write(json, "server_addresses", member.PeerAddress);
            Write(json, "election_addresses", member.ElectionAddress);
            json.WriteString("client_address", member.ClientAddress);
            json.WriteString("learner_type", "participant");
            json.WriteEndObject();
        }
        json.WriteEndObject();
    }

    // As in ZooKeeper, only the leader lists the observers.
    public void WriteObservers(Utf8JsonWriter json)
    {
        var observers = cluster.IsLeader
            ? Members.Where(static member => member is { Role: SiloRole.Observer, IsSynced: true }).ToArray()
            : [];
        json.WriteNumber("synced_observers", observers.Length);
        json.WriteStartArray("observers");
        foreach (var observer in observers)
        {
            json.WriteStartObject();
            json.WriteString("remote_socket_address", observer.ClientAddress);
            json.WriteNumber("sid", observer.Id);
            json.WriteEndObject();
        }
        json.WriteEndArray();
    }

    private static void Write(Utf8JsonWriter json, string name, string address)
    {
        json.WriteStartArray(name);
        json.WriteStringValue(address);
        json.WriteEndArray();
    }
}
