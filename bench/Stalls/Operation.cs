namespace Coordination.Stalls.Benchmark;

/// <summary>A request that can also be part of a multi.</summary>
internal sealed record Operation(OperationCode Code, params object[] Fields)
{
    public static Operation Create(string path) => Create(path, [1]);

    public static Operation Create(string path, byte[] data, CreateMode mode = CreateMode.Persistent) =>
        new(OperationCode.Create, path, data, 1, (int)Permissions.All, "world", "anyone", (int)mode);

    public static Operation CreateEphemeral(string path) => Create(path, [1], CreateMode.Ephemeral);

    public static Operation Delete(string path) => new(OperationCode.Delete, path, -1);

    public static Operation SetData(string path) => SetData(path, [1, 2, 3]);

    public static Operation SetData(string path, byte[] data) => new(OperationCode.SetData, path, data, -1);

    public static Operation GetData(string path) => new(OperationCode.GetData, path, false);
}
