namespace Coordination.Storage;

/// <summary>Renames files and folders, with errors that name both paths. Those of .NET name neither for a failing disk.</summary>
internal static class DiskRename
{
    public static void Move(string from, string to, bool overwrite = false) => Run(from, to, () => File.Move(from, to, overwrite));

    public static void MoveFolder(string from, string to) => Run(from, to, () => Directory.Move(from, to));

    private static void Run(string from, string to, Action rename)
    {
        try
        {
            rename();
        }
        catch (IOException failure) when (failure.GetType() == typeof(IOException))
        {
            // Callers classify errors by their type and their code.
            throw new IOException($"cannot rename {from} to {to}: {failure.Message}", failure.HResult);
        }
    }
}
