namespace Coordination.Stalls.Benchmark;

/// <summary>Encodes requests in advance, so that sending them allocates nothing.</summary>
internal static class Frames
{
    public static byte[] Connect(int timeout) => Encode(0, 0L, timeout, 0L, new byte[16]);

    public static byte[] Request(OperationCode operation, params object[] fields) => Encode([1, (int)operation, .. fields]);

    public static byte[] Request(Operation operation) => Request(operation.Code, operation.Fields);

    /// <summary>A setWatches with watches for the creation of znodes.</summary>
    public static byte[] SetWatches(string[] paths) => Request(OperationCode.SetWatches, 0L, 0, paths, 0);

    public static byte[] Multi(IEnumerable<Operation> operations, OperationCode code = OperationCode.Multi) => Request(
        code, [.. operations.SelectMany(static one => (object[])[(int)one.Code, false, -1, .. one.Fields]), -1, true, -1]);

    private static byte[] Encode(params object[] fields)
    {
        var writer = new JuteWriter();
        foreach (object field in fields)
        {
            switch (field)
            {
                case int number:
                    writer.WriteInt(number);
                    break;
                case long number:
                    writer.WriteLong(number);
                    break;
                case bool flag:
                    writer.WriteBool(flag);
                    break;
                case string text:
                    writer.WriteString(text);
                    break;
                case string[] texts:
                    writer.WriteStrings(texts);
                    break;
                case byte[] buffer:
                    writer.WriteBuffer(buffer);
                    break;
                default:
                    throw new ArgumentException($"{field.GetType()} is no type of a field", nameof(fields));
            }
        }
        return writer.ToFrame();
    }
}
