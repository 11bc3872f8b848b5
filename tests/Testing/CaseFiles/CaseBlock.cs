namespace Coordination.Testing.CaseFiles;

/// <param name="Commands">The commands, in order.</param>
/// <param name="Expected">The expected output.</param>
/// <param name="FirstExpectedLine">The index of the first expected line in the file.</param>
internal sealed record CaseBlock(IReadOnlyList<Command> Commands, IReadOnlyList<string> Expected, int FirstExpectedLine);
