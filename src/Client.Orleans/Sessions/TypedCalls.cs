using Coordination.Grains;
using Coordination.Grains.Messages;
using Coordination.Protocol;

namespace Coordination.Client.Sessions;

/// <summary>Converts between the messages of the grains and the calls of the client.</summary>
internal static class TypedCalls
{
    /// <summary>Sends a read at once, so that it keeps its place among the calls.</summary>
    internal static async Task<T> ReadAsync<T>(
        this CoordinationClient client, OperationCode operation, string name, string path, ResponseDecoder<T> decode,
        CancellationToken cancellationToken)
    {
        var read = new TypedRead<T>(operation, name, client.Chroot, path, decode);
        try
        {
            return await client.SendAsync(read, cancellationToken).ConfigureAwait(false);
        }
        catch (CoordinationException failure)
        {
            throw Translate(failure, read.Zxid);
        }
    }

    internal static async Task<TResult> MapAsync<T, TResult>(this ValueTask<T> call, Func<T, TResult> map)
    {
        try
        {
            return map(await call.ConfigureAwait(false));
        }
        catch (CoordinationException failure)
        {
            throw Translate(failure);
        }
    }

    internal static async Task MapAsync(this ValueTask call)
    {
        try
        {
            await call.ConfigureAwait(false);
        }
        catch (CoordinationException failure)
        {
            throw Translate(failure);
        }
    }

    internal static ZnodeException Translate(CoordinationException failure, long zxid = 0) =>
        new(failure.Code, failure.Path ?? failure.Operation, zxid, failure)
        {
            FailedOperation = (failure as TransactionFailedException)?.Index,
        };

    internal static CreateOptions OptionsOf(ZnodeCreation creation) => new()
    {
        Mode = creation.Mode,
        Acl = creation.Acl ?? CreateOptions.Persistent.Acl,
        TimeToLive = creation.TimeToLiveMilliseconds is { } time ? TimeSpan.FromMilliseconds(time) : null,
    };

    internal static Transaction Add(Transaction multi, ZnodeOperation operation) => operation.Kind switch
    {
        ZnodeOperationKind.Create => multi.Create(operation.Path, operation.Creation!.Data, OptionsOf(operation.Creation)),
        ZnodeOperationKind.Set => multi.SetData(operation.Path, operation.Data, operation.Version),
        ZnodeOperationKind.Delete => multi.Delete(operation.Path, operation.Version),
        ZnodeOperationKind.Check => multi.Check(operation.Path, operation.Version),
        _ => multi.CheckHeld(operation.Path, operation.FencingToken),
    };

    internal static SessionTicket ReadTicket(ref JuteReader body, long zxid)
    {
        var (id, password, timeout, attachZxid) = (body.ReadLong(), body.ReadBufferAsArray()!, body.ReadInt(), body.ReadLong());
        var identities = new Identity[body.ReadCount(2 * sizeof(int))];
        for (int i = 0; i < identities.Length; i++)
            identities[i] = new Identity(body.ReadString(), body.ReadString());
        return new SessionTicket(id, password, timeout, attachZxid, identities, zxid);
    }

    internal static Grains.Messages.ZnodeChildren ReadChildren(ref JuteReader body, long zxid)
    {
        string[] names = new string[body.ReadCount(sizeof(int))];
        for (int i = 0; i < names.Length; i++)
            names[i] = body.ReadString();
        return new(names, Stat.Read(ref body), zxid);
    }
}
