namespace Coordination.Engine.Tests.Structures;

public sealed class PayloadTests
{
    [Fact]
    public void Released_payload_is_poisoned_and_cannot_be_read()
    {
        var payload = Payload.Copy(new byte[10_000]);
        var kept = payload.Memory;

        Payload.Release(ref payload);

        // The pool keeps the last array of each size for the thread that has returned it.
        Assert.False(kept.Span.ContainsAnyExcept(BufferPool.Poison));
        Assert.Equal(10_000, payload.Length);
        Assert.Throws<ArgumentOutOfRangeException>(() => payload.Memory);
    }

    [Fact]
    public void Second_release_leaves_the_next_owner_alone()
    {
        var first = Payload.Copy(new byte[10_000]);
        Payload.Release(ref first);
        var next = Payload.Copy(new byte[10_000]);

        Payload.Release(ref first);

        Assert.Equal(new byte[10_000], next.Span);
    }

    [Fact]
    public void Array_of_the_caller_is_never_pooled()
    {
        var payload = new Payload(new byte[16 << 10]);

        Payload.Release(ref payload);

        Assert.Equal(new byte[16 << 10], payload.Span);
    }
}
