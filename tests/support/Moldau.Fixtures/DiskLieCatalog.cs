using System.Buffers.Binary;
using System.Globalization;
using System.Text;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Protocol.Messages;
using Moldau.Runtime.Files;
using Moldau.Simulation.Disk;

namespace Moldau.Fixtures;

/// <summary>Disk lies with the effects that bugs in a log store would have. Patterns are parts of paths.</summary>
public static class DiskLieCatalog
{
    private const string Log = ".log",
        Snapshot = ".snapshot";

    /// <summary>Returns a disk that makes nothing durable of files with this suffix in folders that match the pattern.</summary>
    public static DiskLie LostFlushes(string suffix, string folder = "") =>
        new()
        {
            LosesFlush = path => path.EndsWith(suffix, StringComparison.Ordinal) && Folder(path).Contains(folder, StringComparison.Ordinal),
        };

    /// <summary>Returns a disk on which files of this name are gone after a restart.</summary>
    public static DiskLie LostFiles(string name) =>
        new()
        {
            Restarted = disk =>
            {
                foreach (string path in Find(disk, name))
                    Remove(disk, path);
            },
        };

    /// <summary>
    /// Returns a disk on which each log in a matching folder has lost its first segment after a restart, unless that is the only one.
    /// </summary>
    public static DiskLie LostFirstSegments(string folder) =>
        new()
        {
            Restarted = disk =>
            {
                foreach (IGrouping<string, string> log in Find(disk, Log, folder).GroupBy(Folder).Where(static log => log.Count() > 1))
                    Remove(disk, log.First());
            },
        };

    /// <summary>Returns a disk on which an offset checkpoint tells of later offsets after a restart than were written.</summary>
    public static DiskLie LaterOffsets(string checkpoint, int by) =>
        new() { Restarted = disk => Change(disk, Find(disk, checkpoint), text => Raise(text, by)) };

    /// <summary>Returns a disk that tells a lie, and on which the manifests that would expose it are gone after a restart.</summary>
    public static DiskLie WithoutManifests(DiskLie lie) =>
        lie with
        {
            Restarted = disk =>
            {
                lie.Restarted(disk);
                foreach (string path in Find(disk, "").Where(static path => path.Contains("/moldau.manifest.", StringComparison.Ordinal)))
                    Remove(disk, path);
            },
        };

    /// <summary>Returns a disk on which producer snapshots are empty after a restart.</summary>
    public static DiskLie EmptyProducerSnapshots(string folder = "") =>
        new() { Restarted = disk => Change(disk, Find(disk, Snapshot, folder), static _ => EmptySnapshot()) };

    /// <summary>
    /// Returns a disk on which the entries of offset indexes, the last apart, lead to the batches after their own after a restart.
    /// </summary>
    public static DiskLie MisleadingIndexes(string folder = "") =>
        new() { Restarted = disk => Change(disk, Find(disk, ".index", folder), static index => ShiftTargets(index, entryBytes: 8)) };

    /// <summary>Returns a disk that has lost the second half of each first segment after a restart: it reads as zeros.</summary>
    public static DiskLie DamagedSegments(string folder) =>
        new() { Restarted = disk => Change(disk, Find(disk, Log, folder).GroupBy(Folder).Select(static log => log.First()), static bytes =>
                {
                    bytes.AsSpan(bytes.Length / 2).Clear();
                    return bytes;
                }) };

    /// <summary>Returns the paths of all files with this suffix in folders that match the pattern, in order.</summary>
    public static IReadOnlyList<string> Find(IFileSystem disk, string suffix, string folder = "", string from = "/")
    {
        List<string> found = [];
        foreach (string name in disk.ListDirectories(from))
            found.AddRange(Find(disk, suffix, folder, $"{from.TrimEnd('/')}/{name}"));
        if (!from.Contains(folder, StringComparison.Ordinal))
            return found;
        found.AddRange(
            disk.ListFiles(from)
                .Where(name => name.EndsWith(suffix, StringComparison.Ordinal))
                .Select(name => $"{from.TrimEnd('/')}/{name}")
                .Order(StringComparer.Ordinal)
        );
        return found;
    }

    /// <summary>Replaces the content of files, durably.</summary>
    public static void Change(IFileSystem disk, IEnumerable<string> paths, Func<byte[], byte[]> change)
    {
        foreach (string path in paths)
        {
            using IFile file = disk.Open(path, FileOpen.ReadWrite);
            byte[] before = new byte[file.Length];
            file.Read(0, before);
            byte[] after = change(before);
            file.SetLength(after.Length);
            file.Write(0, after);
            file.Flush();
        }
    }

    private static string Folder(string path) => path[..path.LastIndexOf('/')];

    private static void Remove(IFileSystem disk, string path)
    {
        disk.DeleteFile(path);
        disk.FlushDirectory(Folder(path));
    }

    // Version and count stand above lines of topic, partition and offset. The result has no checksum, as if Apache Kafka had written it.
    private static byte[] Raise(byte[] checkpoint, int by)
    {
        string[] lines = Encoding.UTF8.GetString(checkpoint).Split('\n');
        if (lines is [var version, _, var checksum, .. var rest] && checksum.Contains(':', StringComparison.Ordinal))
            lines = [version, (rest.Length - 1).ToString(CultureInfo.InvariantCulture), .. rest];
        for (int i = 2; i < lines.Length; i++)
        {
            if (lines[i].Split(' ') is [var topic, var partition, var offset])
                lines[i] = string.Create(
                    CultureInfo.InvariantCulture,
                    $"{topic} {partition} {long.Parse(offset, CultureInfo.InvariantCulture) + by}"
                );
        }

        return Encoding.UTF8.GetBytes(string.Join('\n', lines));
    }

    // Version, CRC-32C of what follows, entries.
    private static byte[] EmptySnapshot()
    {
        const short version = 1;
        using var writer = new WireWriter();
        writer.WriteInt16(version);
        new ProducerSnapshot().Write(writer, version);
        byte[] bytes = writer.ToArray();
        BinaryPrimitives.WriteUInt32BigEndian(bytes.AsSpan(sizeof(short)), Crc32C.Compute(bytes.AsSpan(sizeof(short) + sizeof(uint))));
        return bytes;
    }

    // An entry ends with an int32 that leads to a batch. Opening a log checks the last entry.
    private static byte[] ShiftTargets(byte[] index, int entryBytes)
    {
        for (int end = entryBytes; end + entryBytes <= index.Length; end += entryBytes)
            index.AsSpan(end + entryBytes - sizeof(int), sizeof(int)).CopyTo(index.AsSpan(end - sizeof(int)));
        return index;
    }
}
