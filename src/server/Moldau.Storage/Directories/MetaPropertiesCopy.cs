using System.Numerics;
using Moldau.Protocol;
using Moldau.Runtime.Files;
using Moldau.Storage.Checkpoints;
using Moldau.Storage.Integrity;

namespace Moldau.Storage.Directories;

/// <summary>
/// Represents <c>moldau.meta</c>, a copy of <c>meta.properties</c> with a checksum, which Apache Kafka ignores. It is made when a directory
/// is opened whose ids are final. No program changes them afterwards, so the copy is right where the two differ, unless somebody has
/// entered another cluster id or node id. Blocking.
/// </summary>
internal static class MetaPropertiesCopy
{
    public const string Name = OwnFiles.MetaCopy;

    // Two random cluster ids differ in some sixty bits.
    private const int FlippedBitsMax = 4;

    /// <summary>Returns the properties in the copy; null if it is absent, damaged or outdated.</summary>
    public static MetaProperties? Read(IFileSystem files, string directory)
    {
        string path = Path.Join(directory, Name);
        if (TextChecksum.Unseal(Name, FileHealing.ReadStoredText(files, path)) is not { } text)
            return null;
        MetaProperties copy = MetaProperties.Parse(path, text);
        bool isOutdated =
            ReadOriginal(files, Path.Join(directory, MetaProperties.FileName), out _) is { } stored
            && (IsEdit(copy.ClusterId, stored.ClusterId, FlippedBitsMax) || IsEdit(copy.NodeId.ToString(), stored.NodeId.ToString(), 1));
        return isOutdated ? null : copy;
    }

    /// <summary>Replaces the copy durably.</summary>
    public static void Write(IFileSystem files, string directory, MetaProperties properties) =>
        AtomicFile.Write(files, directory, Name, TextChecksum.Seal(Name, properties.Format()));

    /// <summary>Restores either file from the other.</summary>
    public static void Check(LogDirectory directory)
    {
        string path = Path.Join(directory.Path, MetaProperties.FileName);
        MetaProperties? stored = ReadOriginal(directory.Files, path, out string problem);
        if (Read(directory.Files, directory.Path) is not { } copy)
            Copy(directory, stored);
        else if (copy != stored)
            FileHealing.Run(directory, path, problem, $"restored from {Name}", () =>
                AtomicFile.Write(directory.Files, directory.Path, MetaProperties.FileName, copy.Format())
            );
    }

    // Damage flips bits, cuts a value short, or joins it with the next line. A character that has become a backslash is dropped.
    private static bool IsEdit(string before, string after, int flippedMax) =>
        !after.Any(char.IsControl)
        && !Enumerable.Range(0, before.Length).Any(at => before.Remove(at, 1) == after)
        && before.Zip(after, static (a, b) => BitOperations.PopCount((uint)(a ^ b))).Sum() > flippedMax
        && !after.Contains('\uFFFD', StringComparison.Ordinal);

    private static void Copy(LogDirectory directory, MetaProperties? stored)
    {
        if (stored is not { Membership: ClusterMembership.Settled, DirectoryId: not null })
            return;
        string path = Path.Join(directory.Path, Name);
        try
        {
            if (directory.Files.FileExists(path))
                FileHealing.Run(directory, path, "the copy is damaged or outdated", "rewritten", Save);
            else
                Save();
        }
        catch (DiskException shortage) when (directory.StaysOnlineAfter(shortage))
        {
            // The next scrub or start tries again.
        }

        void Save() => Write(directory.Files, directory.Path, stored);
    }

    private static MetaProperties? ReadOriginal(IFileSystem files, string path, out string problem)
    {
        string? text = FileHealing.ReadStoredText(files, path);
        MetaProperties? stored = CheckpointException.Catch(
            () => text is null ? null : MetaProperties.Parse(path, text),
            out string? damage
        );
        problem = damage ?? (text is null ? FileHealing.Missing : "the ids have changed");
        return stored;
    }
}
