using System.Runtime.InteropServices;
using System.Security.Cryptography;

namespace Moldau.Runtime;

/// <summary>
/// Cryptographic random bytes. On Linux they come from the kernel directly: .NET's generator would load OpenSSL, which costs 4 MB and a
/// tenth of the start-up time of a node that does not need it otherwise.
/// </summary>
internal static partial class SystemRandom
{
    private const int Interrupted = 4;

    public static void Fill(Span<byte> target)
    {
        if (!OperatingSystem.IsLinux())
        {
            RandomNumberGenerator.Fill(target);
            return;
        }

        while (target.Length > 0)
        {
            nint got = Call(target, (nuint)target.Length, 0);
            if (got >= 0)
                target = target[(int)got..];
            else if (Marshal.GetLastPInvokeError() != Interrupted)
                throw new CryptographicException($"getrandom failed: {Marshal.GetLastPInvokeErrorMessage()}");
        }
    }

    [LibraryImport("libc", EntryPoint = "getrandom", SetLastError = true)]
    private static partial nint Call(Span<byte> target, nuint length, uint flags);
}
