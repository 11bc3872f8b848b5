using Coordination.Storage;

namespace Coordination.Server.Tests.Replicas.Cluster;

/// <summary>Creates silos as read from the database.</summary>
internal static class SiloRecords
{
    public static SiloRecord Participant(int number, long order) => Of(number, order, SiloRole.Participant);

    public static SiloRecord Observer(int number, long order) => Of(number, order, SiloRole.Observer);

    public static SiloRecord WithTimes(SiloTimes times)
    {
        var silo = Participant(1, 1);
        return silo with { Entry = silo.Entry with { Times = times } };
    }

    private static SiloRecord Of(int number, long order, SiloRole role) =>
        new(new SiloEntry(Guid.NewGuid(), $"silo{number}:2181", role, 1), number, order, 0);
}
