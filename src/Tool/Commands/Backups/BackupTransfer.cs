using System.IO.Pipelines;
using Coordination.Storage.Backups;
using Coordination.Tool.Output;

namespace Coordination.Tool.Commands.Backups;

/// <summary>Copies a backup from its source to a stream, and checks on the way that it is complete.</summary>
internal static class BackupTransfer
{
    private const int BufferLength = 1 << 20;

    private static readonly TimeSpan s_refresh = TimeSpan.FromSeconds(1);

    /// <summary>Copies a backup.</summary>
    /// <param name="produce">Writes the backup.</param>
    /// <param name="destination">Receives it.</param>
    /// <param name="cancellationToken">Ends both.</param>
    /// <returns>The backup, which is read to its end.</returns>
    public static async Task<BackupReader> RunAsync(
        Func<Stream, CancellationToken, Task> produce, Stream destination, CancellationToken cancellationToken)
    {
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var pipe = new Pipe(new PipeOptions(pauseWriterThreshold: BufferLength, resumeWriterThreshold: BufferLength / 2));
        var producing = Task.Run(() => ProduceAsync(produce, pipe.Writer, ending.Token), CancellationToken.None);
        BackupReader? backup = null;
        try
        {
            using var progress = new Progress("MB");
            var opening = BackupReader.OpenAsync(pipe.Reader.AsStream(), "the backup", cancellationToken, destination);
            while (await Task.WhenAny(opening, Task.Delay(s_refresh, CancellationToken.None)) != opening)
                progress.Add(0, " (after many writes, a backup first waits for the checkpoint)");
            backup = await opening;
            while (await backup.SkipAsync(cancellationToken))
                progress.Add((backup.Position >> 20) - progress.Count);
            return backup;
        }
        catch
        {
            backup?.Dispose();
            await ending.CancelAsync();
            throw;
        }
        finally
        {
            await pipe.Reader.CompleteAsync();
            await producing;
        }
    }

    private static async Task ProduceAsync(
        Func<Stream, CancellationToken, Task> produce, PipeWriter writer, CancellationToken cancellationToken)
    {
        try
        {
            await using var cancellation = cancellationToken.Register(writer.CancelPendingFlush);
            await produce(writer.AsStream(leaveOpen: true), cancellationToken);
            await writer.CompleteAsync();
        }
        catch (Exception e)
        {
            // The reader throws it.
            await writer.CompleteAsync(e);
        }
    }
}
