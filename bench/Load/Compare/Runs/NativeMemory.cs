using System.Runtime.InteropServices;

namespace Moldau.Load.Compare.Runs;

/// <summary>
/// What native code in this process frees stays with the process, and is what it gets next. The C library otherwise gives large blocks back
/// at once, and a client pays for the first touch of fresh pages with every answer that it reads: the same for every broker, and more than
/// what tells them apart.
/// </summary>
internal static partial class NativeMemory
{
    // What the C library's mallopt calls its options; the largest block that it takes from a heap.
    private const int TrimThreshold = -1,
        TopPad = -2,
        MapThreshold = -3,
        ArenasMax = -8;
    private const int BlockMax = 32 * 1024 * 1024,
        GrowsBy = 64 * 1024 * 1024;
    private static readonly (int Option, int Value)[] Options =
    [
        (MapThreshold, BlockMax),
        (TrimThreshold, int.MaxValue),
        (TopPad, GrowsBy),
        (ArenasMax, 1),
    ];

    /// <summary>From now on. Other C libraries than glibc have no such switch and are left as they are.</summary>
    public static void Keep()
    {
        try
        {
            foreach ((int option, int value) in Options)
                _ = Set(option, value);
        }
        catch (EntryPointNotFoundException)
        {
            // Figures scatter more, and are no less true.
        }
    }

    [LibraryImport("libc", EntryPoint = "mallopt")]
    private static partial int Set(int option, int value);
}
