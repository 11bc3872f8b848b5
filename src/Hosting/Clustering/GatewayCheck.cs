using System.Buffers;
using System.IO.Pipelines;
using System.Net;
using Coordination.Grains.GatewayPort;
using Coordination.Grains.SiloPort;
using Coordination.Hooks;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Runtime;
using Orleans.Serialization;

namespace Coordination.Hosting.Clustering;

/// <summary>Checks what the two ports assume about Orleans' internals, before a client connects.</summary>
internal static class GatewayCheck
{
    /// <summary>Returns the bytes of a message without a body.</summary>
    internal delegate byte[] Encoder(string direction, GrainId sender, GrainId target, SiloAddress? from, SiloAddress to);

    public static void Run(IServiceProvider services)
    {
        CheckNames(services);
        CheckPreamble(services.GetRequiredService<Serializer>(), silo => EncodePreamble(services, silo));
        if (services.GetRequiredService<IOptions<EndpointOptions>>().Value.GatewayPort == 0)
            return;
        try
        {
            CheckHeaders(FindEncoder(services));
        }
        catch (Exception failure) when (failure is not OrleansConfigurationException)
        {
            throw OrleansHook.Failure(nameof(HeaderRewriter), $"a sample message fails ({failure.Message})", failure);
        }
    }

    /// <summary>A rewritten call must equal what Orleans itself writes for the new addresses.</summary>
    internal static void CheckHeaders(Encoder encode)
    {
        var dialled = SiloAddress.New(IPAddress.Loopback, 1, 0);
        var gateway = SiloAddress.New(IPAddress.Loopback, 30_000, 0);
        var client = GrainId.Create(GrainTypePrefix.ClientGrainType, "name");
        var target = SystemTargetGrainId.Create(SystemTargetGrainId.CreateGrainType("check"), dialled).GrainId;
        var rewriter = new HeaderRewriter(gateway, "origin", static _ => { });
        byte[] sent = encode("Request", client, target, dialled, dialled);
        byte[] expected = encode("Request", new(client.Type, CallingClient.KeyOf("name"u8, "origin")), target, null, gateway);

        var rewritten = new ArrayBufferWriter<byte>();
        int replaced = rewriter.Rewrite(sent, rewritten);
        rewritten.Write(sent.AsSpan(replaced));
        int length = HeaderRewriter.FramingLength + BitConverter.ToInt32(sent);
        if (length != sent.Length || !rewritten.WrittenSpan.SequenceEqual(expected))
            throw OrleansHook.Failure(nameof(HeaderRewriter), "the header of a message has another layout");
        if (!HeaderRewriter.IsResponse(encode("Response", client, target, dialled, dialled)))
            throw OrleansHook.Failure(nameof(HeaderRewriter), "a response has other flags");
    }

    /// <summary>A silo whose address is not found would pass as a client, which needs no admission.</summary>
    internal static void CheckPreamble(Serializer serializer, Func<SiloAddress, byte[]> encode)
    {
        var silo = SiloAddress.New(IPAddress.Loopback, 1, 2);
        try
        {
            if (!silo.Equals(SiloPipe.ReadSilo(serializer, new(encode(silo)))))
                throw new InvalidDataException("the address of the silo is in another field");
        }
        catch (Exception failure)
        {
            throw OrleansHook.Failure(nameof(SiloPipe), $"a sample preamble fails ({failure.Message})", failure);
        }
    }

    internal static Encoder FindEncoder(IServiceProvider services)
    {
        var core = typeof(MessagingOptions).Assembly;
        var type = core.GetType("Orleans.Runtime.Message", throwOnError: true)!;
        var serializerType = core.GetType("Orleans.Runtime.Messaging.MessageSerializer", throwOnError: true)!;
        var write = serializerType.GetMethod("Write") ?? throw new MissingMethodException(serializerType.Name, "Write");
        object serializer = services.GetRequiredService(serializerType);
        return (direction, sender, target, from, to) =>
        {
            object message = Activator.CreateInstance(type, nonPublic: true)!;
            Set(message, "Direction", direction);
            Set(message, "SendingGrain", sender);
            Set(message, "TargetGrain", target);
            Set(message, "SendingSilo", from);
            Set(message, "TargetSilo", to);
            using var bytes = new MemoryStream();
            var writer = PipeWriter.Create(bytes);
            write.Invoke(serializer, [writer, message]);
            writer.Complete();
            return bytes.ToArray();
        };
    }

    private static void Set(object message, string name, object? value)
    {
        var property = message.GetType().GetProperty(name) ?? throw new MissingMemberException(message.GetType().Name, name);
        property.SetValue(message, value is string member ? Enum.Parse(property.PropertyType, member) : value);
    }

    private static byte[] EncodePreamble(IServiceProvider services, SiloAddress silo)
    {
        var type = typeof(MessagingOptions).Assembly.GetType("Orleans.Runtime.Messaging.ConnectionPreamble", throwOnError: true)!;
        object preamble = Activator.CreateInstance(type, nonPublic: true)!;
        Set(preamble, "SiloAddress", silo);
        var bytes = new ArrayBufferWriter<byte>();
        services.GetRequiredService<ObjectSerializer>().Serialize(preamble, bytes, type);
        return bytes.WrittenSpan.ToArray();
    }

    private static void CheckNames(IServiceProvider services)
    {
        // Outside a grain, the context is that of the client inside the silo.
        var own = services.GetRequiredService<IGrainContextAccessor>().GrainContext.GrainId;
        if (ClientCallFilter.IsClient(own))
            throw OrleansHook.Failure(nameof(ClientNameCheck), $"the client inside the silo has the unexpected name {own}");
        var interfaces = services.GetRequiredService<IOptions<GrainTypeOptions>>().Value.Interfaces;
        foreach (string name in ClientCallFilter.InternalInterfaces)
        {
            if (!interfaces.Any(type => type.FullName == name))
                throw OrleansHook.Failure(nameof(ClientCallFilter), $"there is no interface {name}");
        }
    }
}
