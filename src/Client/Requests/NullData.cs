using Coordination.Protocol;

namespace Coordination.Client.Requests;

/// <summary>Lets the copy of a znode have null data. The public methods store empty data instead, which every client can
/// read.</summary>
internal static class NullData
{
    /// <summary>The data that is written as null. It has an array of its own, so it equals no other empty data.</summary>
    internal static ReadOnlyMemory<byte> Marker { get; } = new byte[1].AsMemory(0, 0);

    internal static void WriteData(this JuteBuffer buffer, ReadOnlyMemory<byte> data)
    {
        if (data.IsEmpty && data.Equals(Marker))
            buffer.WriteNullBuffer();
        else
            buffer.WriteBuffer(data.Span);
    }
}
