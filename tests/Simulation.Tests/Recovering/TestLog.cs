using System.Text;
using Coordination.Engine.Log;
using Coordination.Ensemble.Rows;
using Coordination.Ensemble.Servers;
using Coordination.Storage;

namespace Coordination.Simulation.Tests.Recovering;

/// <summary>The rows of an ensemble. Each method returns a longer log, so that several can have the same beginning.</summary>
internal sealed record TestLog(LogRow[] Rows, Guid Ensemble)
{
    public LogTail Tail => Rows is [.., var last] ? last.AsTail() : default;

    /// <summary>Two rows, which list the servers 1 to 3 as voters, and 4 and 5 as learners.</summary>
    public static TestLog Found() => new TestLog([], Guid.NewGuid()).Elect(term: 1).WithVoters(1, 2, 3);

    public TestLog Elect(int term) => Add(RowEntry.BeginEpoch(Tail, term, DateTimeOffset.UnixEpoch).Row);

    /// <summary>The folder of each server has the server's id.</summary>
    public TestLog WithVoters(params int[] voters)
    {
        var servers = ServerList.Parse("1=a:1,2=b:1,3=c:1,4=d:1,5=e:1")
            .Select(server => server with { Folder = server.Id, IsVoter = voters.Contains(server.Id) });
        var state = new EnsembleState(Ensemble, Tail.LastZxid + 1, [.. servers], 0, []);
        return Add(RowEntry.ChangeState(Tail, state, changesMembers: true, DateTimeOffset.UnixEpoch).Row);
    }

    public TestLog OpenSession(long id) => Add(batch => batch.WriteOpenSession(id, new byte[16], 30_000, Guid.Empty));

    public TestLog Create(string path, long owner = 0) =>
        Add(batch => batch.WriteCreate(Encoding.UTF8.GetBytes(path), new byte[200], [], owner, parentCreated: Rows.Length));

    /// <summary>Creates the znodes <c>/order-00</c> and so on, with one row for each.</summary>
    public TestLog CreateOrders(int count) =>
        Enumerable.Range(0, count).Aggregate(this, static (log, number) => log.Create($"/order-{number:00}"));

    private TestLog Add(Action<BatchWriter> write)
    {
        long zxid = Tail.LastZxid + 1;
        using var batch = new BatchWriter();
        batch.BeginEntry(new EntryHeader(zxid, 0, 0, 0));
        write(batch);
        batch.EndEntry(zxid);
        return Add(Tail.Next(zxid, zxid, batch.Body.ToArray()));
    }

    private TestLog Add(LogRow row) => this with { Rows = [.. Rows, row] };
}
