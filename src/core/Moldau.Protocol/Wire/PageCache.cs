using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Moldau.Protocol;

/// <summary>
/// Reads file bytes only if they are in the page cache (Linux's preadv2 with RWF_NOWAIT), so that a socket thread does not wait for a disk.
/// </summary>
internal static unsafe partial class PageCache
{
    private const int DoNotWait = 8,
        Again = 11,
        CountCall = 451;

    private static readonly nint ReadCall = !OperatingSystem.IsLinux()
        ? 0
        : RuntimeInformation.ProcessArchitecture switch
        {
            Architecture.X64 => 327,
            Architecture.Arm64 => 286,
            _ => 0,
        };

    /// <summary>Returns whether some bytes are in the page cache. True also where the system cannot tell.</summary>
    /// <remarks>
    /// Before Linux 6.5 only the last page is checked. The count of <c>cachestat</c> does not replace that check, because it includes the
    /// pages that are still being read.
    /// </remarks>
    public static bool Holds(SafeFileHandle? file, long position, int length)
    {
        byte one = 0;
        long last = position + length - 1;
        PageCacheRead end = TryRead(file, last, new Span<byte>(ref one));
        if (end != PageCacheRead.Done)
            return end == PageCacheRead.Unknown;
        ReadOnlySpan<long> range = [position, length];
        // struct cachestat, which begins with the number of cached pages.
        Span<long> counts = stackalloc long[5];
        return Count(CountCall, file!, range, counts, 0) != 0
            || counts[0] > last / Environment.SystemPageSize - position / Environment.SystemPageSize;
    }

    /// <summary>Returns whether the system tells which bytes of a file are in the page cache. Not overlayfs, ZFS and macOS.</summary>
    public static bool TellsAbout(SafeFileHandle file)
    {
        // Beyond the end of any file, so that nothing is read ahead.
        byte one = 0;
        var piece = new Piece { Address = (nint)(&one), Length = 1 };
        return ReadCall != 0
            && (Read(ReadCall, file, ref piece, 1, nint.MaxValue / 2, 0, DoNotWait) >= 0 || Marshal.GetLastPInvokeError() == Again);
    }

    /// <summary>Fills the target if all of its bytes are in the page cache.</summary>
    public static PageCacheRead TryRead(SafeFileHandle? file, long position, Span<byte> target)
    {
        if (ReadCall == 0 || file is null || target.IsEmpty)
            return PageCacheRead.Unknown;
        fixed (byte* first = target)
        {
            var piece = new Piece { Address = (nint)first, Length = target.Length };
            nint count = Read(ReadCall, file, ref piece, 1, (nint)position, 0, DoNotWait);
            if (count == target.Length)
                return PageCacheRead.Done;
            // Fewer bytes: either the next page is missing or the file ends. An ordinary read finds out which.
            return count > 0 || (count < 0 && Marshal.GetLastPInvokeError() == Again) ? PageCacheRead.Missing : PageCacheRead.Unknown;
        }
    }

    // The C library of some systems has no wrapper for preadv2.
    [LibraryImport("libc", EntryPoint = "syscall", SetLastError = true)]
    private static partial nint Read(
        nint call,
        SafeFileHandle file,
        ref Piece pieces,
        nint count,
        nint position,
        nint highPosition,
        nint flags
    );

    [LibraryImport("libc", EntryPoint = "syscall")]
    private static partial nint Count(nint call, SafeFileHandle file, ReadOnlySpan<long> range, Span<long> counts, nint flags);

    // struct iovec.
    private struct Piece
    {
        public nint Address,
            Length;
    }
}

/// <summary>Result of a read that does not wait for the disk.</summary>
internal enum PageCacheRead
{
    /// <summary>The system cannot tell.</summary>
    Unknown,

    /// <summary>The target is filled.</summary>
    Done,

    /// <summary>Some of the bytes must be read from the disk.</summary>
    Missing,
}
