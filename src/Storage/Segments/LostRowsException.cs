namespace Coordination.Storage.Segments;

/// <summary>The cause of a <see cref="LogCorruptException"/> when the log lacks rows that it has written. It can look intact at the
/// next start, so a member must end its folder id at once, as for an old copy.</summary>
internal sealed class LostRowsException() : InvalidOperationException("the log has lost its last rows");
