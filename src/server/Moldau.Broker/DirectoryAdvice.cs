using Moldau.Runtime.Files;

namespace Moldau.Broker;

/// <summary>Tells the operator how to repair a failed log directory.</summary>
internal static class DirectoryAdvice
{
    // EISDIR. The file system sets it on all platforms.
    private const int IsDirectory = 21;

    public static string For(Exception cause) =>
        cause is DiskException { HResult: IsDirectory }
            ? "Move that directory out of the log directory, put the file back if you have it, and restart the node; "
                + "otherwise it is treated as a missing file, and rebuilt or repaired"
            : For((cause as DiskException)?.Failure);

    private static string For(DiskFailure? failure) =>
        failure switch
        {
            DiskFailure.Full => "Free space on the volume and restart the node; acknowledged records are on the disk",
            DiskFailure.Flush =>
                "Check the disk, replace it if it is broken, and restart the node; acknowledged records were flushed before the failure",
            DiskFailure.Denied => "Give the user that runs the node permission to read and write the directory, and restart the node",
            DiskFailure.Exhausted => "Raise the limit of open files (ulimit -n) or the available memory, and restart the node",
            _ => "Check the disk and its mount, repair or replace it, and restart the node",
        };
}
