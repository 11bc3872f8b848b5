using System.Runtime.InteropServices;

namespace Coordination.Tool.Commands.Programs;

/// <summary>A random number by which Linux's <c>/proc</c> shows the descendants of a program, also after their parents have
/// ended.</summary>
/// <remarks>The number is the soft limit for file locks, which every process inherits, and which Linux does not enforce. An
/// environment variable would be lost by <c>env -i</c>, and by programs that change their title.</remarks>
internal sealed class ProcessMark
{
    private const int FileLocks = 10;

    /// <summary>The mark of all guards, which is below the random ones.</summary>
    public static ProcessMark OfGuards { get; } = new() { Value = int.MaxValue };

    public long Value { get; private init; } = Random.Shared.NextInt64(1L << 32, long.MaxValue);

    /// <summary>Marks the process that a function starts. On other systems, or with a lower hard limit, it gets no mark.</summary>
    public int Apply(Func<int> start)
    {
        if (!OperatingSystem.IsLinux() || !Environment.Is64BitProcess || GetLimit(FileLocks, out var own) != 0)
            return start();
        _ = SetLimit(FileLocks, own with { Soft = Value });
        try
        {
            return start();
        }
        finally
        {
            _ = SetLimit(FileLocks, own);
        }
    }

    [DllImport("libc", EntryPoint = "getrlimit")]
    private static extern int GetLimit(int resource, out Limit limit);

    [DllImport("libc", EntryPoint = "setrlimit")]
    private static extern int SetLimit(int resource, in Limit limit);

    private readonly record struct Limit(long Soft, long Hard);
}
