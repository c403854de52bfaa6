using Moldau.Protocol;
using Moldau.Runtime.Files;
using Moldau.Storage.Checkpoints;
using Moldau.Storage.Files;
using Moldau.Storage.Logs;

namespace Moldau.Storage.Integrity;

/// <summary>Replaces damaged files whose content is known from elsewhere: keeps their bytes, rewrites them and reports that. Blocking.</summary>
internal static class FileHealing
{
    /// <summary>The problem of a file that does not exist.</summary>
    public const string Missing = "the file is missing";

    /// <summary>Replaces a file in the folder of a log.</summary>
    public static void Run(LogState log, string path, string problem, string remedy, Action replace) =>
        Run(log.Directory, log.Partition, path, problem, remedy, replace);

    /// <summary>Replaces a file of a log directory.</summary>
    public static void Run(LogDirectory directory, string path, string problem, string remedy, Action replace) =>
        Run(directory, default, path, problem, remedy, replace);

    /// <summary>Copies a file to the quarantine, if it exists and can be read.</summary>
    public static void Keep(LogDirectory directory, TopicPartition partition, string path)
    {
        if (ReadStored(directory.Files, path, Limits.CheckpointBytesMax) is not { Length: > 0 } bytes)
            return;
        directory.Space.Measure();
        directory.Quarantine.Keep(partition, Path.GetFileName(path), new FileRegion(new MemoryFile(bytes), 0, bytes.Length));
    }

    /// <summary>Returns a file as the device has it: null if it is absent, and no bytes if it is too large or cannot be read.</summary>
    public static byte[]? ReadStored(IFileSystem files, string path, int bytesMax)
    {
        try
        {
            if (!files.FileExists(path))
                return null;
            using IFile file = files.OpenUncached(path);
            return AtomicFile.ReadAll(file, path, bytesMax);
        }
        catch (FileNotFoundException)
        {
            return null;
        }
        catch (IOException unreadable) when (unreadable is CheckpointException or DiskException { Failure: DiskFailure.Io })
        {
            // If the disk has failed, the replacement of the file shows it.
            return [];
        }
    }

    /// <summary>Returns a text file as <see cref="ReadStored"/> does.</summary>
    public static string? ReadStoredText(IFileSystem files, string path) =>
        ReadStored(files, path, Limits.CheckpointBytesMax) is { } bytes ? System.Text.Encoding.UTF8.GetString(bytes) : null;

    /// <summary>Returns the lines of a file in the folder of a log, without their checksum; null if it is absent or damaged.</summary>
    public static string? ReadSealed(LogState log, string name) =>
        TextChecksum.Unseal(log.Partition.ToString(), ReadStoredText(log.Files, Path.Join(log.Folder, name)));

    private static void Run(LogDirectory directory, TopicPartition partition, string path, string problem, string remedy, Action replace)
    {
        try
        {
            Keep(directory, partition, path);
            replace();
            directory.Report(new DamagedFile(path, problem, true, remedy));
        }
        catch (DiskException shortage) when (directory.StaysOnlineAfter(shortage))
        {
            directory.Report(new DamagedFile(path, problem, false, $"the next scrub or start tries again: {shortage.Message}"));
        }
    }
}
