namespace Coordination.Storage;

/// <summary>The beginning of a log without earlier rows. A reader that needs them gets an error.</summary>
/// <param name="Trimmed">The row before the first one.</param>
/// <param name="First">The first row.</param>
internal readonly record struct LogStart(LogTail Trimmed, LogRow First);
