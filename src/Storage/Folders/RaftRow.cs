namespace Coordination.Storage.Folders;

/// <summary>What the member of an ensemble stores beside its rows.</summary>
/// <param name="Server">The server id.</param>
/// <param name="Folder">The random number that identifies the data folder.</param>
internal sealed record RaftRow(int Server, long Folder)
{
    public long Term { get; init; }

    /// <summary>The member that has the vote of this term; zeros for none.</summary>
    public (int Server, long Folder) Vote { get; init; }

    /// <summary>A position up to which the log is committed. Invariant: not before the last trimmed row.</summary>
    public long Commit { get; init; }

    /// <summary>The servers and silos as of <see cref="Commit"/>; empty until the member has joined an ensemble.</summary>
    public string Ensemble { get; init; } = "";

    /// <summary>Whether other members may rely on this folder, so that it must not be used without them.</summary>
    public bool HasJoined => Term > 0;

    /// <exception cref="DataFolderException">The folder belongs to another server.</exception>
    public void ExpectServer(int server, string path)
    {
        if (HasJoined && Server != server)
            throw new DataFolderException($"{path} is the data folder of server {Server}, not of server {server}");
    }
}
