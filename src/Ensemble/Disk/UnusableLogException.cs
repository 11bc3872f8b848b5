namespace Coordination.Ensemble.Disk;

/// <summary>The log of a member cannot be opened or written, because a file is missing or damaged. The files and the id of the
/// folder are kept, and a <see cref="Suspension"/> follows.</summary>
internal sealed class UnusableLogException(Exception cause) : Exception(cause.Message, cause);
