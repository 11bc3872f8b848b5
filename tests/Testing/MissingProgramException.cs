namespace Coordination.Testing;

/// <summary>A program that a test needs is not installed.</summary>
public sealed class MissingProgramException : SkipException
{
    /// <param name="what">The program.</param>
    /// <param name="packages">Its packages.</param>
    /// <param name="cause">The exception from the attempt to start it, if any.</param>
    /// <param name="installer">The command that installs the packages.</param>
    public MissingProgramException(string what, string packages, Exception? cause = null, string installer = "apt-get install")
        : base($"{what} is missing, without which this cannot be tested: {installer} {packages} (.ci/run does)", cause)
    {
    }
}
