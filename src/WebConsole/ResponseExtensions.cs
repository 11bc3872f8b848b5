using Coordination.WebConsole.Servers;

namespace Coordination.WebConsole;

internal static class ResponseExtensions
{
    private const int ChunkBytes = 32 << 10;
    // The body, and the data from which it was made.
    private const int MemoryPerByte = 2;

    /// <summary>Sends a complete body. The server's minimum data rate limits the wait.</summary>
    public static async Task WriteAllAsync(this HttpResponse response, string contentType, ReadOnlyMemory<byte> body)
    {
        response.ContentType = contentType;
        response.ContentLength = body.Length;
        var aborted = response.HttpContext.RequestAborted;
        if (body.Length > ChunkBytes)
            response.HttpContext.Features.Get<IResponseMemory>()?.Hold((long)MemoryPerByte * body.Length);
        for (int sent = 0; sent < body.Length; sent += ChunkBytes)
            await response.SendAsync(body.Slice(sent, Math.Min(ChunkBytes, body.Length - sent)), aborted);
    }

    /// <summary>Sends a chunk of the body, and waits for the client.</summary>
    public static async Task SendAsync(this HttpResponse response, ReadOnlyMemory<byte> chunk, CancellationToken cancellationToken)
    {
        var memory = response.HttpContext.Features.Get<IResponseMemory>();
        memory?.SetWaiting(true);
        await response.Body.WriteAsync(chunk, cancellationToken);
        memory?.SetWaiting(false);
    }

    /// <summary>Makes the browser continue with a GET, so that reloading the page does not repeat a change.</summary>
    public static void SeeOther(this HttpResponse response, string url)
    {
        response.StatusCode = StatusCodes.Status303SeeOther;
        response.Headers.Location = url;
    }
}
