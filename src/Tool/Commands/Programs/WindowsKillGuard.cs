using System.Runtime.InteropServices;
using Coordination.Tool.Output;
using Microsoft.Win32.SafeHandles;

namespace Coordination.Tool.Commands.Programs;

/// <summary>A job object, whose processes Windows kills when this process ends.</summary>
internal sealed class WindowsKillGuard : IKillGuard
{
    private const int ExtendedLimitInformation = 9;
    // The index of LimitFlags among the 32-bit words of JOBOBJECT_EXTENDED_LIMIT_INFORMATION.
    private const int FlagsIndex = 4;
    private const int AllowsBreakaway = 0x800;
    private const int KillsOnClose = 0x2000;
    // SYNCHRONIZE, PROCESS_SET_QUOTA and PROCESS_TERMINATE.
    private const int AssignmentAccess = 0x100101;

    private readonly SafeWaitHandle _job = CreateJob(0, 0);

    public int Start(Func<int> start)
    {
        bool kills = SetFlags(AllowsBreakaway | KillsOnClose);
        int program = start();
        using var process = OpenProcess(AssignmentAccess, inherits: false, program);
        // The assignment also fails if the program has ended already.
        if (!(kills && Assign(_job, process)) && Wait(process, 0) != 0)
            Messages.Warning("cannot assign the program to a job object. If the tool is killed, its program continues");
        return program;
    }

    // Processes that outlive the program continue.
    public void Dispose()
    {
        SetFlags(AllowsBreakaway);
        _job.Dispose();
    }

    private bool SetFlags(int flags)
    {
        int[] information = new int[Environment.Is64BitProcess ? 36 : 28];
        information[FlagsIndex] = flags;
        return SetInformation(_job, ExtendedLimitInformation, information, information.Length * sizeof(int));
    }

    [DllImport("kernel32", EntryPoint = "CreateJobObjectW")]
    private static extern SafeWaitHandle CreateJob(nint attributes, nint name);

    [DllImport("kernel32", EntryPoint = "SetInformationJobObject")]
    private static extern bool SetInformation(SafeWaitHandle job, int kind, int[] information, int length);

    [DllImport("kernel32", EntryPoint = "AssignProcessToJobObject")]
    private static extern bool Assign(SafeWaitHandle job, SafeProcessHandle process);

    [DllImport("kernel32", EntryPoint = "OpenProcess")]
    private static extern SafeProcessHandle OpenProcess(int access, bool inherits, int process);

    [DllImport("kernel32", EntryPoint = "WaitForSingleObject")]
    private static extern int Wait(SafeProcessHandle process, int milliseconds);
}
