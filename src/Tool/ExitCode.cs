using Coordination.Inspection;

namespace Coordination.Tool;

/// <summary>What the program returns; docs/reference/tool.md lists the codes for scripts.</summary>
internal static class ExitCode
{
    public const int Success = 0;
    public const int Failure = 1;
    public const int Usage = 2;
    public const int NotFound = 3;
    public const int ConditionFailed = 4;
    public const int AccessDenied = 5;
    public const int NoConnection = 6;
    public const int CannotStart = 126;
    public const int NoProgram = 127;

    /// <summary>The number of the signal that has ended a program is added to it.</summary>
    public const int Signal = 128;
    public const int Interrupted = Signal + 2;
    public const int ClosedPipe = Signal + 13;
    public const int Terminated = Signal + 15;

    public static int Of(FailureKind kind) => kind switch
    {
        FailureKind.Invalid => Usage,
        FailureKind.NotFound => NotFound,
        FailureKind.AccessDenied => AccessDenied,
        _ => ConditionFailed,
    };
}
