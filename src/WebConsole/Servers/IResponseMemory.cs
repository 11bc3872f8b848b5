namespace Coordination.WebConsole.Servers;

/// <summary>A feature of the requests to a silo, which counts the memory of responses like that of any other client.</summary>
internal interface IResponseMemory
{
    /// <summary>Counts more memory until the end of the request, or less with a negative amount. At the limit, the silo can
    /// abort the request.</summary>
    void Hold(long bytes);

    /// <summary>Notes whether the response now waits until its client has received the next chunk.</summary>
    void SetWaiting(bool isWaiting);
}
