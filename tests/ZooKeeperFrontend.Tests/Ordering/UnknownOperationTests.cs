using Coordination.ZooKeeperFrontend.Tests.Wire;

namespace Coordination.ZooKeeperFrontend.Tests.Ordering;

/// <summary>Unknown operations, and operations in the wrong place.</summary>
[Collection(OrderingSiloCollection.Name)]
public sealed class UnknownOperationTests(OrderingSilo silo)
{
    // Later requests are ignored; ZooKeeper may carry out some.
    [SiloTheory(Timeout = 120_000)]
    [InlineData(500)]
    [InlineData(10)]
    [InlineData(0)]
    [InlineData(-1)]
    [InlineData(int.MaxValue)]
    [InlineData(int.MinValue)]
    public Task Unknown_operation_closes_the_connection(int operation) => ExpectRejectionAsync(operation);

    // ZooKeeper 3.8 does not answer the first one, and carries out the second.
    [SiloTheory(Timeout = 120_000)]
    [InlineData((int)OperationCode.Check)]
    [InlineData(-10)]
    [InlineData(20)]
    public Task Internal_operation_closes_the_connection(int operation) =>
        ExpectRejectionAsync(operation);

    [SiloFact(Timeout = 120_000)]
    public async Task Second_connect_request_is_an_unknown_operation()
    {
        using var wire = await silo.ConnectWireAsync();
        await wire.SendAsync(Frames.Connect());
        Assert.Equal(ErrorCode.Unimplemented, (await wire.ReadReplyAsync()).Error);
        await wire.ExpectCloseAsync();
    }

    [Theory(Timeout = 120_000)]
    [InlineData((int)OperationCode.GetData)]
    [InlineData((int)OperationCode.GetChildren)]
    [InlineData((int)OperationCode.Exists)]
    [InlineData((int)OperationCode.SetAcl)]
    [InlineData((int)OperationCode.Multi)]
    [InlineData((int)OperationCode.Sync)]
    [InlineData(500)]
    public async Task Multi_with_unsupported_operation_fails_without_closing_the_connection(int operation)
    {
        string path = $"/in-refused-multi-{operation}";
        using var wire = await silo.ConnectWireAsync();
        await wire.SendAsync(
            Frames.Exists(1, "/"),
            Frames.Request(2, OperationCode.Multi, writer =>
            {
                Frames.WriteMultiHeader(writer, (int)OperationCode.Create, done: false);
                Frames.WriteCreate(writer, path, null, CreateMode.Persistent);
                Frames.WriteMultiHeader(writer, operation, done: false);
                writer.WriteString("/");
                writer.WriteBool(false);
                Frames.WriteMultiHeader(writer, -1, done: true);
            }),
            Frames.Exists(3, path));
        Assert.Equal(1, (await wire.ReadReplyAsync()).Xid);
        var rejection = await wire.ReadReplyAsync();
        Assert.Equal((2, ErrorCode.MarshallingError), (rejection.Xid, rejection.Error));
        Assert.Empty(rejection.Body);
        var next = await wire.ReadReplyAsync();
        Assert.Equal((3, ErrorCode.NoNode), (next.Xid, next.Error));
    }

    private async Task ExpectRejectionAsync(int operation)
    {
        string path = $"/before-unknown{operation}";
        using var wire = await silo.ConnectWireAsync();
        await wire.SendAsync(
            Frames.Create(1, path),
            Frames.GetData(2, path),
            Frames.Request(3, (OperationCode)operation, static writer => writer.WriteString("/")),
            Frames.Delete(4, path));
        Assert.Equal(1, (await wire.ReadReplyAsync()).Xid);
        Assert.Equal(2, (await wire.ReadReplyAsync()).Xid);
        var rejection = await wire.ReadReplyAsync();
        Assert.Equal((3, ErrorCode.Unimplemented), (rejection.Xid, rejection.Error));
        Assert.Empty(rejection.Body);
        await wire.ExpectCloseAsync();
        await silo.Process.ExpectOutputAsync($": unknown operation {operation}{Environment.NewLine}");
        await using var client = await silo.ConnectAsync();
        Assert.True((await client.ExistsAsync(path)).IsOk);
        await client.CloseSessionAsync();
    }
}
