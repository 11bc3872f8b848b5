using Coordination.Grains.Messages;
using Orleans;
using Orleans.Concurrency;

namespace Coordination.Grains;

/// <summary>Issues increasing numbers; its key is 0. Each block is an entry of the log, so no number is issued twice.</summary>
/// <remarks>Counters ignore the root of a connection string, and have no ACL. All applications of a cluster share them, and every
/// client that may call the grains can take numbers. Begin a counter's name with that of your application.</remarks>
public interface ISequencerGrain : IGrainWithIntegerKey
{
    /// <summary>Takes a block of numbers from a named counter, which starts at 0.</summary>
    /// <param name="counter">The name of the counter: 1 to 256 characters.</param>
    /// <param name="count">How many numbers to take: 1 to 1,000,000.</param>
    /// <exception cref="ArgumentException">The name or the count is out of bounds.</exception>
    /// <exception cref="ZnodeException">The write failed, or the silos enforce a login, which needs a ticket.</exception>
    [AlwaysInterleave]
    Task<NumberBlock> TakeAsync(string counter, int count);

    /// <summary>Like <see cref="TakeAsync(string, int)"/>, with the login that a ticket proves.</summary>
    [AlwaysInterleave]
    Task<NumberBlock> TakeAsync(string counter, int count, SessionTicket? ticket);

    /// <summary>Reads the zxid of the last entry of the log; the high 32 bits are the epoch. It never decreases. A client that
    /// sets <see cref="SessionTicket.Seen"/> to it sees everything that was written before this call.</summary>
    /// <remarks>It is not a fencing token: a former holder of a lock can call this, too, and gets a value that is at least as high
    /// as that of the present holder. Use the <c>FencingToken</c> of the lock, which is the czxid of its znode.</remarks>
    /// <exception cref="ZnodeException">CONNECTIONLOSS: the log cannot be read now.</exception>
    [AlwaysInterleave]
    Task<long> GetLastZxidAsync();

    /// <summary>Reads the current epoch from the log.</summary>
    /// <exception cref="ZnodeException">CONNECTIONLOSS: the log cannot be read now.</exception>
    [AlwaysInterleave]
    Task<int> GetEpochAsync();
}
