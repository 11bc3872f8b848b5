using System.Runtime.InteropServices;

namespace Coordination.Silo;

/// <summary>The memory outside .NET's heap, in which SQLite copies each value of the checkpoint.</summary>
internal static class NativeHeap
{
    private const int TrimThreshold = -1;
    private const int MmapThreshold = -3;
    // Above the default limit of a request, so that ordinary values reuse their memory.
    private const int MaxKeptBuffer = 2 << 20;

    private delegate int SetOption(int option, int value);

    /// <summary>Makes glibc return large buffers to the operating system when they are freed. Other C libraries do that.</summary>
    /// <remarks>By default, glibc raises its thresholds to the largest freed buffer, and then keeps up to 64 MB in each of its
    /// arenas. That memory would count for the hard limit, and make creates fail beside a small tree.</remarks>
    public static void ReturnLargeBuffers()
    {
        if (!OperatingSystem.IsLinux())
            return;
        if (!NativeLibrary.TryGetExport(NativeLibrary.GetMainProgramHandle(), "mallopt", out nint export))
            return;
        var setOption = Marshal.GetDelegateForFunctionPointer<SetOption>(export);
        setOption(MmapThreshold, MaxKeptBuffer);
        setOption(TrimThreshold, 2 * MaxKeptBuffer);
    }
}
