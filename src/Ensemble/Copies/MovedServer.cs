using Coordination.Ensemble.Servers;
using Coordination.Storage;

namespace Coordination.Ensemble.Copies;

/// <summary>An accepted member that announces another address than the stored list has.</summary>
/// <param name="Stored">Its entry in that list.</param>
/// <param name="HasLeader">Whether the server that reports it has a leader.</param>
internal sealed record MovedServer(EnsembleServer Stored, string Announced, bool HasLeader)
{
    public string Description => $"server {Stored.Id} announces the address {Announced}, but the stored list has {Stored.Address}";

    public string Remedy =>
        $"If it has moved to {Announced}, {Advise(Stored.Id, Announced, Stored.Role, HasLeader, "the others")}. "
        + $"Otherwise restart it with {LineOf(Stored.Id, Stored.Address, Stored.Role)} in its --ensemble";

    /// <summary>Says how to make servers accept an address. Only a leader can store it, so the options must name it until one is
    /// elected.</summary>
    /// <param name="hasLeader">Whether those servers have a leader.</param>
    /// <param name="servers">Their name.</param>
    public static string Advise(int id, string address, SiloRole? role, bool hasLeader, string servers) => hasLeader
        ? $"run 'coordination ensemble add {LineOf(id, address, role)}'"
        : $"restart {servers} with the present addresses in --ensemble, including {LineOf(id, address, role)}";

    // Without its role, the command would make an observer vote.
    private static string LineOf(int id, string address, SiloRole? role) =>
        role == SiloRole.Observer ? $"{id}={address}:observer" : $"{id}={address}";
}
