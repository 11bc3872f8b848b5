using System.Runtime.ExceptionServices;
using System.Runtime.InteropServices;

namespace Coordination.Storage.Tests;

/// <summary>Makes the permissions of files apply to a test on Linux, even if it runs as root.</summary>
internal static class FilePermissions
{
    private const uint CapabilityVersion = 0x20080522;
    private const uint OverridesPermissions = 1 << 1;

    /// <summary>Runs an action on a new thread that lacks CAP_DAC_OVERRIDE. Other threads keep their capabilities.</summary>
    public static void Enforce(Action action)
    {
        Exception? failure = null;
        var thread = new Thread(() => failure = Record.Exception(() =>
        {
            uint[] header = [CapabilityVersion, 0];
            // The effective, permitted and inheritable capabilities: first their lower halves, then their upper ones.
            uint[] sets = new uint[6];
            Assert.Equal(0, GetCapabilities(header, sets));
            sets[0] &= ~OverridesPermissions;
            sets[1] &= ~OverridesPermissions;
            Assert.Equal(0, SetCapabilities(header, sets));
            action();
        }));
        thread.Start();
        thread.Join();
        if (failure is not null)
            ExceptionDispatchInfo.Throw(failure);
    }

    [DllImport("libc", EntryPoint = "capget")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int GetCapabilities(uint[] header, [Out] uint[] sets);

    [DllImport("libc", EntryPoint = "capset")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int SetCapabilities(uint[] header, uint[] sets);
}
