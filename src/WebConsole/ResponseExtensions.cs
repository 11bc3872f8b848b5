namespace Coordination.WebConsole;

internal static class ResponseExtensions
{
    /// <summary>Sends a complete body. The server's minimum data rate limits the wait.</summary>
    public static async Task WriteAllAsync(this HttpResponse response, string contentType, ReadOnlyMemory<byte> body)
    {
        response.ContentType = contentType;
        response.ContentLength = body.Length;
        await response.Body.WriteAsync(body, response.HttpContext.RequestAborted);
    }

    /// <summary>Makes the browser continue with a GET, so that reloading the page does not repeat a change.</summary>
    public static void SeeOther(this HttpResponse response, string url)
    {
        response.StatusCode = StatusCodes.Status303SeeOther;
        response.Headers.Location = url;
    }
}
