namespace Coordination.Testing;

/// <summary>A lock among the test processes of a machine. It ends with its process at the latest.</summary>
public static class FileLock
{
    public static async Task<IDisposable> TakeAsync(string file, TimeSpan timeout)
    {
        FileStream? taken = null;
        string error = "";
        await Wait.UntilAsync(TryTake, timeout, () => $"cannot lock {file}: {error}");
        return taken!;

        bool TryTake()
        {
            try
            {
                taken = new FileStream(file, FileMode.OpenOrCreate, FileAccess.Write, FileShare.None);
                return true;
            }
            catch (IOException e)
            {
                error = e.Message;
                return false;
            }
        }
    }
}
