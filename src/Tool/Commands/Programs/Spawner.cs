using System.Runtime.InteropServices;
using System.Text;

namespace Coordination.Tool.Commands.Programs;

/// <summary>Starts a process with <c>posix_spawn</c>. Each character of its strings is one byte (Latin-1).</summary>
internal static class Spawner
{
    public const string Shell = "/bin/sh";

    private const short ResetsSignals = 4;

    // More than posix_spawnattr_t, posix_spawn_file_actions_t and sigset_t have.
    private const int StructureLength = 1024;
    private const int SignalSetWords = 16;

    // The runtime ignores SIGPIPE (13), and glibc would let the program ignore its internal signals (32 and 33).
    private const ulong DefaultSignals = (1UL << 12) | (1UL << 31) | (1UL << 32);

    private static short BeginsSession => OperatingSystem.IsLinux() ? (short)0x80 : (short)0x400;

    /// <summary>Starts a process with the standard streams of this process, in the same process group.</summary>
    /// <returns>0, or the number of the error.</returns>
    public static int Start(string file, string[] arguments, string[] environment, out int process) =>
        Start(file, arguments, environment, ResetsSignals, actions: 0, out process);

    /// <summary>Starts a process in a session of its own, with a descriptor of this process as its standard input.</summary>
    /// <returns>0, or the number of the error.</returns>
    public static int StartDetached(string file, string[] arguments, string[] environment, SafeHandle input, out int process)
    {
        nint actions = Marshal.AllocHGlobal(StructureLength);
        _ = InitializeActions(actions);
        try
        {
            _ = AddDuplication(actions, (int)input.DangerousGetHandle(), 0);
            return Start(file, arguments, environment, BeginsSession, actions, out process);
        }
        finally
        {
            _ = DestroyActions(actions);
            Marshal.FreeHGlobal(actions);
        }
    }

    public static byte[] Terminated(string text) => Encoding.Latin1.GetBytes($"{text}\0");

    private static int Start(string file, string[] arguments, string[] environment, short flags, nint actions, out int process)
    {
        nint[] argumentList = [.. arguments.Select(Allocate), 0];
        nint[] environmentList = [.. environment.Select(Allocate), 0];
        nint attributes = Marshal.AllocHGlobal(StructureLength);
        _ = InitializeAttributes(attributes);
        try
        {
            ulong[] signals = new ulong[SignalSetWords];
            signals[0] = DefaultSignals;
            _ = SetDefaultSignals(attributes, signals);
            _ = SetFlags(attributes, flags);
            return Spawn(out process, Terminated(file), actions, attributes, argumentList, environmentList);
        }
        finally
        {
            _ = DestroyAttributes(attributes);
            Array.ForEach([attributes, .. argumentList, .. environmentList], Marshal.FreeHGlobal);
        }
    }

    private static nint Allocate(string text)
    {
        byte[] bytes = Terminated(text);
        nint memory = Marshal.AllocHGlobal(bytes.Length);
        Marshal.Copy(bytes, 0, memory, bytes.Length);
        return memory;
    }

    [DllImport("libc", EntryPoint = "posix_spawnattr_init")]
    private static extern int InitializeAttributes(nint attributes);

    [DllImport("libc", EntryPoint = "posix_spawnattr_destroy")]
    private static extern int DestroyAttributes(nint attributes);

    [DllImport("libc", EntryPoint = "posix_spawnattr_setsigdefault")]
    private static extern int SetDefaultSignals(nint attributes, ulong[] signals);

    [DllImport("libc", EntryPoint = "posix_spawnattr_setflags")]
    private static extern int SetFlags(nint attributes, short flags);

    [DllImport("libc", EntryPoint = "posix_spawn_file_actions_init")]
    private static extern int InitializeActions(nint actions);

    [DllImport("libc", EntryPoint = "posix_spawn_file_actions_destroy")]
    private static extern int DestroyActions(nint actions);

    [DllImport("libc", EntryPoint = "posix_spawn_file_actions_adddup2")]
    private static extern int AddDuplication(nint actions, int descriptor, int target);

    [DllImport("libc", EntryPoint = "posix_spawn")]
    private static extern int Spawn(
        out int process, byte[] file, nint actions, nint attributes, nint[] arguments, nint[] environment);
}
