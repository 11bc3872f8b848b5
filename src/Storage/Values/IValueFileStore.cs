namespace Coordination.Storage.Values;

/// <summary>An <see cref="IDataStore"/> whose log can have value files.</summary>
internal interface IValueFileStore
{
    /// <summary>Whether the log has the format for references, which earlier versions reject.</summary>
    bool AllowsReferences { get; }

    /// <summary>Does one step of the way back to a log without value files.</summary>
    /// <returns>Whether earlier versions can open the log now.</returns>
    /// <exception cref="LogUnavailableException">There is no room, or a file cannot be opened. A retry may succeed.</exception>
    /// <exception cref="LogCorruptException">A body is damaged, or the disk has failed.</exception>
    bool MoveValuesBack();
}
