using System.Runtime.InteropServices;

namespace Coordination.Storage.Disks;

/// <summary>The beginning of <c>struct statfs</c> on 64-bit Linux, for what .NET does not report about a volume.</summary>
[StructLayout(LayoutKind.Explicit, Size = 120)]
internal readonly struct LinuxVolume
{
    private const uint BtrfsMagic = 0x9123683e;

    [FieldOffset(0)]
    private readonly uint _type;
    [FieldOffset(40)]
    private readonly ulong _inodes;
    [FieldOffset(48)]
    private readonly ulong _freeInodes;

    public bool IsBtrfs => _type == BtrfsMagic;

    /// <remarks>File systems that create inodes on demand report none at all.</remarks>
    public bool LacksInodes => _inodes > 0 && _freeInodes == 0;

    /// <returns>Null on other systems, and after an error.</returns>
    public static LinuxVolume? Of(string folder) =>
        OperatingSystem.IsLinux() && Environment.Is64BitProcess && Read(folder, out var volume) == 0 ? volume : null;

    [DllImport("libc", EntryPoint = "statfs")]
    private static extern int Read([MarshalAs(UnmanagedType.LPUTF8Str)] string path, out LinuxVolume volume);
}
