using System.Buffers;
using System.IO.Pipelines;
using System.Net;
using System.Text;
using Coordination.Client.Connecting;
using Coordination.Grains;
using Coordination.Protocol;
using Coordination.Server.Memory;
using Coordination.Storage;
using Coordination.ZooKeeperFrontend.Connections;
using Coordination.ZooKeeperFrontend.FourLetterWords;
using Coordination.ZooKeeperFrontend.Serving;
using Coordination.ZooKeeperFrontend.Tls;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;

namespace Coordination.ZooKeeperFrontend;

/// <summary>Accepts the connections of the client port, and reads their first bytes: a four-letter word or a connect request.
/// </summary>
internal sealed class ZooKeeperConnectionHandler(
    ConnectionTable connections, FourLetterWordHandler words, ConnectRequestHandler connectRequests, FrontendOptions options,
    ServerStatistics statistics, FrontendLog log, MemoryBudget memory, SpreadAdvisor advisor) : ConnectionHandler
{
    private const int BytesPerFlush = 16 * 1024;

    private static readonly TimeSpan _wordTimeout = TimeSpan.FromSeconds(30);

    private readonly SemaphoreSlim _wordLock = new(1);

    /// <inheritdoc/>
    public override async Task OnConnectedAsync(ConnectionContext connection)
    {
        var remote = Unmapped(connection.RemoteEndPoint);
        var traffic = new ConnectionTraffic { IsSecure = connection.Features.Get<TlsIdentities>() is not null };
        if (connections.Add(remote, options, traffic) is { } reason)
        {
            statistics.RejectedConnections.Count();
            log.Closing(remote, reason);
            return;
        }
        var stopping = connection.Features.Get<IConnectionLifetimeNotificationFeature>()?.ConnectionClosedRequested ?? default;
        try
        {
            if (await ReadAfterProbesAsync(connection, remote, stopping) is { } request)
                await connectRequests.HandleAsync(new ConnectingClient(connection, remote, traffic, request), stopping);
        }
        catch (Exception e) when (e is OperationCanceledException or ConnectionAbortedException)
        {
            // The silo has closed the connection.
        }
        catch (IOException)
        {
            statistics.DroppedConnections.Count();
        }
        catch (ZnodeException e) when (e.Code is ErrorCode.ConnectionLoss or ErrorCode.SessionMoved)
        {
            // The client has given up or has attached its session elsewhere, or the ensemble has no leader.
            statistics.DroppedConnections.Count();
        }
        catch (Exception e) when (e is FrameLengthException or MalformedRecordException)
        {
            log.Closing(remote, e.Message);
        }
        catch (Exception e) when (e is LogUnavailableException or TimeoutException)
        {
            // A sync or the opening of a session has reached no leader or no database. The client tries another silo.
            log.Closing(remote, e.Message);
        }
        catch (Exception e)
        {
            log.Failed(e, remote);
        }
        finally
        {
            connections.Remove(remote);
        }
    }

    // Answers the probes of a client that looks for an emptier silo. Returns null if no other connect request follows them.
    private async Task<ConnectRequest?> ReadAfterProbesAsync(
        ConnectionContext connection, EndPoint remote, CancellationToken stopping)
    {
        for (int probes = 0; ; probes++)
        {
            var request = await ReadFirstFrameAsync(connection, remote, stopping);
            if (request is not { LastZxidSeen: Spreading.ProbeZxid } probe)
                return request;
            int room = probes < Spreading.MaxProbesPerConnection ? await advisor.ProbeAsync(probe, stopping) : 0;
            using var response = new JuteBuffer();
            response.WriteInt(sizeof(int));
            response.WriteInt(room);
            await connection.Transport.Output.WriteAsync(response.WrittenSpan.ToArray(), stopping);
            if (room == 0)
                return null;
        }
    }

    // Returns null after a four-letter word, or if no connect request arrives.
    private async Task<ConnectRequest?> ReadFirstFrameAsync(
        ConnectionContext connection, EndPoint remote, CancellationToken stopping)
    {
        var transport = connection.Transport;
        // A connect request is short, but its frame can announce any length.
        using var account = new MemoryAccount(memory, $"ip:{(remote as IPEndPoint)?.Address}", new FirstFrame(connection));
        // The end of the input does not cancel: a word that is piped through nc must still be answered.
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(stopping);
        timeout.CancelAfter(options.ConnectTimeout);
        bool isWord = false;
        try
        {
            while (true)
            {
                var input = await transport.Input.ReadAsync(timeout.Token);
                if (TryReadWord(input.Buffer) is { } word)
                {
                    isWord = true;
                    timeout.CancelAfter(_wordTimeout);
                    await AnswerAsync(word, transport.Output, timeout.Token);
                    return null;
                }
                if (TryReadConnect(input.Buffer, out var consumed) is { } request)
                {
                    transport.Input.AdvanceTo(consumed);
                    return request;
                }
                long length = input.Buffer.Length;
                transport.Input.AdvanceTo(input.Buffer.Start, input.Buffer.End);
                account.Update(length);
                if (input.IsCompleted)
                {
                    statistics.DroppedConnections.Count();
                    return null;
                }
            }
        }
        catch (OperationCanceledException) when (timeout.IsCancellationRequested && !stopping.IsCancellationRequested)
        {
            if (isWord)
                return null;
            statistics.SilentConnections.Count();
            log.Closing(remote, $"no connect request within {options.ConnectTimeout.TotalSeconds} s");
            return null;
        }
    }

    private async Task AnswerAsync(string word, PipeWriter output, CancellationToken cancellationToken)
    {
        // One word at a time, since some need memory for each watch, and not on the thread that polls sockets.
        await _wordLock.WaitAsync(cancellationToken);
        try
        {
            await Task.Run(
                async () => await WriteAsync(await words.AnswerAsync(word), output, cancellationToken), cancellationToken);
        }
        finally
        {
            _wordLock.Release();
        }
    }

    private static async Task WriteAsync(IEnumerable<string> response, PipeWriter output, CancellationToken cancellationToken)
    {
        long unflushed = 0;
        foreach (string part in response)
        {
            unflushed += Encoding.UTF8.GetBytes(part, output);
            if (unflushed < BytesPerFlush)
                continue;
            if ((await output.FlushAsync(cancellationToken)).IsCompleted)
                return;
            unflushed = 0;
        }
        await output.FlushAsync(cancellationToken);
    }

    private static string? TryReadWord(ReadOnlySequence<byte> input)
    {
        if (input.Length < 4)
            return null;
        Span<byte> first = stackalloc byte[4];
        input.Slice(0, 4).CopyTo(first);
        // No word can be the length of a frame: as an integer, each is above a thousand million.
        string word = Encoding.ASCII.GetString(first);
        return FourLetterWordHandler.IsWord(word) ? word : null;
    }

    private ConnectRequest? TryReadConnect(ReadOnlySequence<byte> input, out SequencePosition consumed)
    {
        using var frames = new FrameSplitter(input, options.MaxFrameLength);
        consumed = input.Start;
        if (!frames.TryPeek(out var frame))
            return null;
        var reader = new JuteReader(frame);
        var request = ConnectRequest.Read(ref reader);
        frames.Take(frame.Length);
        consumed = frames.Position;
        return request;
    }

    private static EndPoint Unmapped(EndPoint? remote) => remote is IPEndPoint { Address.IsIPv4MappedToIPv6: true } mapped
        ? new IPEndPoint(mapped.Address.MapToIPv4(), mapped.Port) : remote!;

    private sealed class FirstFrame(ConnectionContext connection) : IMemoryHolder
    {
        public long MeasureBacklog() => 0;

        public void Disconnect(DisconnectCause cause, long bytes) => connection.Abort();
    }
}
