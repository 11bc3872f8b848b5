using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Coordination.Client.Recipes;

namespace Coordination.Client;

/// <summary>Operations of a <see cref="Transaction"/> with text, JSON and leaders.</summary>
public static class TransactionExtensions
{
    /// <summary>Adds the creation of a znode with UTF-8 text.</summary>
    public static Transaction Create(this Transaction transaction, string path, string text, CreateOptions? options = null)
    {
        ArgumentNullException.ThrowIfNull(transaction);
        return transaction.Create(path, Encoding.UTF8.GetBytes(text), options);
    }

    /// <summary>Adds the creation of a znode with JSON.</summary>
    public static Transaction CreateJson<T>(
        this Transaction transaction, string path, T value, JsonTypeInfo<T> type, CreateOptions? options = null)
    {
        ArgumentNullException.ThrowIfNull(transaction);
        return transaction.Create(path, JsonSerializer.SerializeToUtf8Bytes(value, type), options);
    }

    /// <summary>Adds a write of UTF-8 text.</summary>
    public static Transaction SetData(
        this Transaction transaction, string path, string text, int version = ICoordinationClient.AnyVersion)
    {
        ArgumentNullException.ThrowIfNull(transaction);
        return transaction.SetData(path, Encoding.UTF8.GetBytes(text), version);
    }

    /// <summary>Adds a write of JSON.</summary>
    public static Transaction SetJson<T>(
        this Transaction transaction, string path, T value, JsonTypeInfo<T> type, int version = ICoordinationClient.AnyVersion)
    {
        ArgumentNullException.ThrowIfNull(transaction);
        return transaction.SetData(path, JsonSerializer.SerializeToUtf8Bytes(value, type), version);
    }

    /// <summary>Adds a check that the caller still leads. If it does not, the transaction fails with a
    /// <see cref="LockLostException"/>.</summary>
    public static Transaction CheckHeld(this Transaction transaction, Leadership lead)
    {
        ArgumentNullException.ThrowIfNull(transaction);
        ArgumentNullException.ThrowIfNull(lead);
        return transaction.CheckHeld(lead.Path, lead.FencingToken);
    }
}
