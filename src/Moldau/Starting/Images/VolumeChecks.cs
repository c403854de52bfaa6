using System.Runtime.InteropServices;
using System.Text.RegularExpressions;
using Moldau.Broker;
using Moldau.Configuration;
using Moldau.Insight;
using Moldau.ServiceSupport.Providers;

namespace Moldau.Starting.Images;

/// <summary>Checks that a node in a container can write its data, and keeps it on the volume that is meant for it.</summary>
internal static partial class VolumeChecks
{
    // W_OK of access(2).
    private const int Write = 2;

    /// <summary>Refuses a metadata log directory that the container's user cannot write to. Other directories may fail alone.</summary>
    /// <exception cref="ConfigException">The directory is not writable.</exception>
    public static void RequireWritable(NodeOptions node, IConfigSources sources)
    {
        if (FindUnwritable(Path.Join(node.MetadataLogDir, "__cluster_metadata-0")) is not { } folder)
            return;
        string remedy = ImageDefaults.IsDropIn(sources)
            ? "The image moldau-for-bitnami-kafka runs as 1001. Any user can write to a new volume at /var/lib/kafka/data"
            : "The image's own user can write to a new volume at /app/data. The image moldau-kafka has Kafka's directories, for any user";
        throw new ConfigException(
            "log.dirs",
            node.MetadataLogDir,
            $"the container's user {UserId()} cannot write to {folder}. Run the container as the owner of the volume "
                + $"(1000 for apache/kafka and cp-kafka, 1001 for Bitnami's image), or change the owner. {remedy}"
        );
    }

    /// <summary>Returns the directory, or its nearest parent that exists, if this process cannot write to it; otherwise null.</summary>
    public static string? FindUnwritable(string directory)
    {
        string folder = Path.GetFullPath(directory);
        while (!Path.Exists(folder) && Path.GetDirectoryName(folder) is { } parent)
            folder = parent;
        return OperatingSystem.IsWindows() || Access(folder, Write) == 0 ? null : folder;
    }

    /// <summary>Reports a started node whose data ends with its container although a volume seems to be meant for it.</summary>
    public static void Report(BrokerNode node, IConfigSources sources)
    {
        if (MountTable.Read(sources) is not { } mounts)
            return;
        string[] directories = [.. node.Options.LogDirs.Append(node.Options.MetadataLogDir).Select(each => sources.RealPath(each) ?? each)];
        if (FindUnused(mounts, directories) is not var (directory, volume))
            return;
        string owner = FindUnwritable(volume) is null ? "" : $", give them to the user {UserId()}";
        node.Context.Events.Add(
            EventCatalog
                .VolumeUnused.Of($"{node.Options.NodeId}")
                .With(EventField.Directory, directory)
                .With(EventField.File, volume)
                .With(
                    EventField.Remedy,
                    $"Stop the container, copy the files of {directory} to the volume{owner}, and mount the volume at {directory}"
                )
        );
    }

    /// <summary>Returns a directory that is on no volume, with a volume for data that is not used; null if either is missing.</summary>
    internal static (string Directory, string Volume)? FindUnused(MountTable mounts, string[] directories) =>
        Array.Find(directories, each => !mounts.IsOnVolume(each)) is { } directory
        && mounts.Volumes.Where(point => !directories.Any(each => mounts.PointOf(each) == point)).FirstOrDefault(IsForData) is { } volume
            ? (directory, volume)
            : null;

    // Compose files also mount folders with such names for scripts and sample records.
    private static bool IsForData(string volume)
    {
        if (!NameOfData().IsMatch(volume) || !Directory.Exists(volume))
            return false;
        var options = new EnumerationOptions { RecurseSubdirectories = true, MaxRecursionDepth = 2 };
        return !Directory.EnumerateFiles(volume, "*", options).Any() || Directory.EnumerateFiles(volume, "meta.properties", options).Any();
    }

    [GeneratedRegex(@"^(?!/etc/|/var/log/).*(data|kafka|moldau|bitnami|-logs)[-_\d]*$")]
    private static partial Regex NameOfData();

    [LibraryImport("libc", EntryPoint = "access", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Access(string path, int mode);

    [LibraryImport("libc", EntryPoint = "getuid")]
    private static partial uint UserId();
}
