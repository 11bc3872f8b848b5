using Coordination.Consensus;
using Coordination.Consensus.Messages;
using Coordination.Simulation.Tests.Raft.Members;

namespace Coordination.Simulation.Tests.Raft.Scenarios;

/// <summary>A server in a scenario.</summary>
internal sealed class ScenarioMember(int server, RaftOptions? options)
{
    private readonly Queue<DiskWrite> _writes = [];

    public MemberId Id { get; private set; } = new(server, 1);

    public MemoryDisk Disk { get; private set; } = new();

    /// <summary>Null while the server is stopped.</summary>
    public RaftNode? Node { get; private set; }

    /// <summary>Whether the disk flushes nothing.</summary>
    public bool IsStalled { get; set; }

    /// <summary>Starts the server. It sends one entry in a message, so that cases can lose single entries.</summary>
    public void Start() => Node = new RaftNode(
        Id, (options ?? new RaftOptions { Seed = 0 }) with { Seed = server, MaxMessageBytes = 1 }, Disk.State, Disk);

    public void Stop()
    {
        Node = null;
        _writes.Clear();
        Disk.LosePower();
    }

    /// <summary>Replaces the data folder by an empty one.</summary>
    public void LoseDisk()
    {
        Stop();
        Id = Id with { Folder = Id.Folder + 1 };
        Disk = new MemoryDisk();
    }

    /// <summary>Replaces the folder of the stopped server by a copy from the founding of the ensemble.</summary>
    public void RestoreFounding(Membership members)
    {
        Disk = new MemoryDisk();
        Disk.Found(members);
    }

    /// <summary>Carries out the output of the node.</summary>
    /// <returns>The messages to deliver.</returns>
    public List<Message> Work(ICollection<ReadIndex> reads)
    {
        var messages = new List<Message>();
        while (Node is not null)
        {
            var output = Node.TakeOutput();
            messages.AddRange(output.Messages);
            foreach (var read in output.Reads)
                reads.Add(read);
            if (output.Write is not null)
                _writes.Enqueue(output.Write);
            if (IsStalled || !_writes.TryDequeue(out var write))
                return messages;
            Disk.Write(write);
            messages.AddRange(write.Messages);
            Node.CompleteWrite(write);
        }
        return messages;
    }
}
