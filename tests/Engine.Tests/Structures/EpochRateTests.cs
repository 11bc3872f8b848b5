using Coordination.Engine.Log;
using Coordination.Engine.Validation;
using Coordination.Testing.States;

namespace Coordination.Engine.Tests.Structures;

public sealed class EpochRateTests
{
    private readonly CoordinationState _state = CheckpointRows.Genesis().Load();

    [Fact]
    public void Silos_begin_at_most_one_epoch_in_the_minimum_time()
    {
        var early = CreateValidator();
        Assert.Equal(1, WriteAndGetEpoch(CreateValidator(), time: 5000));
        Assert.Equal(1, WriteAndGetEpoch(early, time: 5999));
        Assert.Equal(1, WriteAndGetEpoch(CreateValidator().CreateForLeader(beginsEpoch: true), time: 5999));
        // The clock of this silo is behind.
        Assert.Equal(1, WriteAndGetEpoch(CreateValidator(), time: 1000));
        Assert.Equal(2, WriteAndGetEpoch(CreateValidator(), time: 6000));
        Assert.Equal(2, WriteAndGetEpoch(early, time: 9000));
    }

    private WriteValidator CreateValidator() => new(_state, Guid.NewGuid()) { MinEpochMilliseconds = 1000 };

    private int WriteAndGetEpoch(WriteValidator validator, long time)
    {
        using var batch = new BatchWriter();
        validator.Restart();
        validator.AddNothing(time, batch);
        var entries = new BatchReader(batch.Body.ToArray());
        while (entries.TryRead(out var entry))
            _state.Apply(entry, []);
        return Zxid.EpochOf(_state.LastZxid);
    }
}
