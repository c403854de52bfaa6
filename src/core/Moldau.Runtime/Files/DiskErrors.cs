using System.Runtime.InteropServices;

namespace Moldau.Runtime.Files;

/// <summary>Translates exceptions of the file system into <see cref="DiskException"/>. A missing file keeps its own exception.</summary>
internal static class DiskErrors
{
    private const int NoSpace = 28; // ENOSPC, the same on Linux and macOS
    private const int IsDirectory = 21; // EISDIR
    private const int QuotaLinux = 122;
    private const int QuotaMac = 69;
    private const int WindowsDiskFull = unchecked((int)0x80070070);
    private const int WindowsHandleDiskFull = unchecked((int)0x80070027);
    private const int WindowsDenied = unchecked((int)0x80070005);
    private const int WouldBlock = 11; // EAGAIN
    private const int WouldBlockMac = 35;
    private const int WindowsSharing = unchecked((int)0x80070020);
    private const int WindowsLocked = unchecked((int)0x80070021);
    private const int WindowsNotEmpty = unchecked((int)0x80070091);
    private const int WindowsDeletePending = unchecked((int)0x8007012F);
    private const int WindowsMapped = unchecked((int)0x800704C8);
    private const int WindowsNoFile = unchecked((int)0x80070002);
    private const int WindowsError = unchecked((int)0x80070000); // makes an HRESULT of an error code
    private const int WindowsQuota = unchecked((int)0x8007050F);
    private const int NoMemory = 12; // ENOMEM, ENFILE and EMFILE: the same on Linux and macOS
    private const int SystemFileTableFull = 23;
    private const int TooManyFiles = 24;
    private const int WindowsTooManyFiles = unchecked((int)0x80070004);
    private const int WindowsNoMemory = unchecked((int)0x80070008);
    private const int WindowsOutOfMemory = unchecked((int)0x8007000E);
    private const int WindowsNoResources = unchecked((int)0x800705AA);

    /// <summary>Returns whether an exception reports a disk failure and is not translated yet.</summary>
    public static bool IsUntranslated(Exception exception) =>
        exception is UnauthorizedAccessException or (IOException and not (DiskException or FileNotFoundException or EndOfStreamException));

    /// <summary>Returns whether a file could not be opened because another process has locked it.</summary>
    public static bool IsLocked(Exception exception) =>
        exception.HResult
        == (
            OperatingSystem.IsWindows() ? WindowsSharing
            : OperatingSystem.IsMacOS() ? WouldBlockMac
            : WouldBlock
        );

    /// <summary>Translates an exception.</summary>
    public static DiskException From(Exception exception, string path) =>
        new(
            exception is UnauthorizedAccessException ? DiskFailure.Denied : KindOf(exception.HResult, DiskFailure.Io),
            path,
            Describe(exception, path),
            exception
        );

    /// <summary>Returns the failure for a directory in the place of a file, which .NET reports as a missing permission. Its HResult is EISDIR.</summary>
    public static DiskException NotAFile(Exception exception, string path) =>
        new(DiskFailure.Denied, path, $"{path} is a directory, but has to be a file", exception) { HResult = IsDirectory };

    /// <summary>Translates the exception of a deletion. Windows reports some files that are held open as a missing permission.</summary>
    public static DiskException FromDeletion(Exception exception, string path) =>
        OperatingSystem.IsWindows() && exception.HResult is WindowsDenied or WindowsNotEmpty
            ? new(DiskFailure.InUse, path, Describe(exception, path), exception)
            : From(exception, path);

    /// <summary>Translates the error code of a rename on Windows, which reports an open file as a missing permission.</summary>
    public static IOException FromWindowsRename(int error, string from, string to) =>
        (WindowsError | error) == WindowsNoFile
            ? new FileNotFoundException($"no file or folder {from}", from)
            : FromWindows(error, from, $"rename to {to}", (WindowsError | error) == WindowsDenied ? DiskFailure.InUse : DiskFailure.Io);

    /// <summary>Translates an error code of Windows.</summary>
    public static DiskException FromWindows(int error, string path, string call, DiskFailure otherwise) =>
        new(
            otherwise == DiskFailure.Flush ? otherwise : KindOf(WindowsError | error, otherwise),
            path,
            $"{path}: {call}: {Marshal.GetPInvokeErrorMessage(error)}"
        );

    /// <summary>Translates an error number of the C library.</summary>
    public static DiskException FromErrno(int errno, string path, string call, DiskFailure otherwise)
    {
        DiskFailure failure = otherwise == DiskFailure.Flush ? otherwise : KindOf(errno, otherwise);
        return new(failure, path, $"{path}: {call}: {Marshal.GetPInvokeErrorMessage(errno)}") { HResult = errno };
    }

    /// <summary>Runs a file system call and translates its exceptions.</summary>
    public static T Translate<T>(string path, Func<T> call)
    {
        try
        {
            return call();
        }
        catch (Exception failure) when (IsUntranslated(failure))
        {
            throw From(failure, path);
        }
    }

    /// <summary>Runs a file system call and translates its exceptions.</summary>
    public static void Translate(string path, Action call) => Translate(path, () =>
        {
            call();
            return true;
        });

    // Most messages of .NET contain the path already. Callers continue the sentence.
    private static string Describe(Exception exception, string path) =>
        (exception.Message.Contains(path, StringComparison.Ordinal) ? exception.Message : $"{path}: {exception.Message}").TrimEnd('.');

    // On Unix HResult is the error number.
    private static DiskFailure KindOf(int code, DiskFailure otherwise) =>
        IsFull(code) ? DiskFailure.Full
        : IsExhausted(code) ? DiskFailure.Exhausted
        : code is WindowsSharing or WindowsLocked or WindowsDeletePending or WindowsMapped ? DiskFailure.InUse
        : otherwise;

    private static bool IsFull(int code) =>
        OperatingSystem.IsWindows()
            ? code is WindowsDiskFull or WindowsHandleDiskFull or WindowsQuota
            : code == NoSpace || code == (OperatingSystem.IsMacOS() ? QuotaMac : QuotaLinux);

    private static bool IsExhausted(int code) =>
        OperatingSystem.IsWindows()
            ? code is WindowsTooManyFiles or WindowsNoMemory or WindowsOutOfMemory or WindowsNoResources
            : code is NoMemory or SystemFileTableFull or TooManyFiles;
}
