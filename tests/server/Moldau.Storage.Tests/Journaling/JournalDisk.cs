using System.IO.Compression;
using System.Text;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Runtime.Files;
using Moldau.Simulation.Disk;
using Moldau.Storage.Checkpoints;
using Moldau.Storage.Journaling;

namespace Moldau.Storage.Tests.Journaling;

/// <summary>Reads and damages the files of a stopped node.</summary>
internal static class JournalDisk
{
    public const string First = "/one/moldau.journal-0",
        Second = "/one/moldau.journal-1";

    public static string SegmentOf(string topic, int partition = 0) => $"/one/{topic}-{partition}/00000000000000000000.log";

    public static byte[] Bytes(this IFileSystem disk, string path)
    {
        using IFile file = disk.Open(path, FileOpen.Read);
        return AtomicFile.ReadAll(file, path, int.MaxValue).ToArray();
    }

    /// <summary>Writes the files of an embedded archive to <c>/one</c>.</summary>
    public static void Unpack(this IFileSystem disk, string archive)
    {
        using var zip = new ZipArchive(typeof(JournalDisk).Assembly.GetManifestResourceStream(archive)!);
        foreach (ZipArchiveEntry entry in zip.Entries)
        {
            using var bytes = new MemoryStream();
            using (Stream content = entry.Open())
                content.CopyTo(bytes);
            string path = $"/one/{entry.FullName}";
            disk.CreateDirectory(path[..path.LastIndexOf('/')]);
            disk.Change(path, file => file.Write(0, bytes.ToArray()));
        }
    }

    /// <summary>Changes a file durably.</summary>
    public static void Change(this IFileSystem disk, string path, Action<IFile> change)
    {
        using IFile file = disk.Open(path, FileOpen.OpenOrCreate);
        change(file);
        file.Flush();
    }

    public static void FlipBit(this IFileSystem disk, string path, int position)
    {
        byte flipped = (byte)(disk.Bytes(path)[position] ^ (1 << (position % 8)));
        disk.Change(path, file => file.Write(position, [flipped]));
    }

    public static IReadOnlyList<StoredFrame> Frames(this SimulatedDisk disk) => StoredJournalFile.Read(disk, First, false).Frames;

    /// <summary>Returns the journal in <c>/one</c>.</summary>
    public static JournalContent Journal(this IFileSystem disk) => JournalContent.Read(disk, JournalSite.Find(disk, "/one", null))!;

    /// <summary>Gives log directories their ids, which name their folders on a volume for journals.</summary>
    public static void Format(this IFileSystem disk, string directories)
    {
        foreach ((int index, string directory) in directories.Split(',').Index())
        {
            disk.CreateDirectory(directory);
            new MetaProperties("cluster", (BrokerId)1, new Uuid(9, index)).Write(disk, directory);
        }

        disk.FlushDirectory("/");
    }

    /// <summary>Returns all bytes in the files of a journal.</summary>
    public static IEnumerable<byte[]> RingOf(this IFileSystem disk, string directory) =>
        JournalNames.PathsIn(directory).Where(disk.FileExists).Select(disk.Bytes);

    /// <summary>Returns the frames of a ring that are not void, without the headers.</summary>
    public static IEnumerable<(string Path, StoredFrame Frame)> FramesOf(this IFileSystem disk, string directory) =>
        from path in JournalNames.PathsIn(directory)
        where disk.FileExists(path)
        from frame in StoredJournalFile.Read(disk, path, false).Frames.Skip(1)
        select (path, frame);

    /// <summary>Writes the frames of a ring again, without the entries of a kind. Each must fit into one block.</summary>
    public static void RemoveEntries(this IFileSystem disk, string directory, EntryKind kind)
    {
        foreach ((string path, StoredFrame stored) in disk.FramesOf(directory))
            disk.Rewrite(path, stored, stored.Entries([]).Where(entry => entry.Kind != kind));
    }

    /// <summary>Replaces a frame by one with other entries, which must need as many blocks.</summary>
    public static void Rewrite(this IFileSystem disk, string path, StoredFrame stored, IEnumerable<JournalEntry> entries)
    {
        var frame = new JournalFrame();
        frame.Add(EntryKind.Forget, new TopicPartition("none", 0), default, -1, 0, 0);
        foreach (JournalEntry entry in entries)
            entry.Bytes.Span.CopyTo(
                frame.Add(entry.Kind, entry.Partition, entry.Log, entry.SegmentBase, entry.Position, entry.Bytes.Length)
            );
        byte[] blocks = frame.Pack().Seal(stored.Generation, stored.Position, stored.Number!.Value).ToArray();
        Assert.Equal(stored.NextPosition, stored.Position + blocks.Length);
        disk.Change(path, file => file.Write(stored.Position, blocks));
    }

    /// <summary>Returns a batch of about a size that no codec can shrink.</summary>
    public static byte[] Noise(int bytes, long timestampMs = 1_795_500_000_000, int seed = 1)
    {
        byte[] value = new byte[Math.Max(0, bytes - 72)];
        new Random(seed).NextBytes(value);
        using var builder = new RecordBatchBuilder(new RecordBatchOptions());
        builder.Append(timestampMs, NullableBytes.Null, value);
        return builder.BuildArray();
    }

    public static List<string> Values(this PartitionLog log) =>
        LogReading.Consume(log, log.LogEndOffset).ConvertAll(static record => Encoding.UTF8.GetString(record.Value!));

    /// <summary>Appends batches of one size, each with one value.</summary>
    public static void Write(this PartitionLog log, string prefix, int count)
    {
        for (int i = 0; i < count; i++)
        {
            byte[] batch = TestBatch.Of(0, $"{prefix}{log.LogEndOffset.Value:D2}");
            Assert.Equal(ErrorCode.None, log.AppendAsLeader(batch, new AppendContext((LeaderEpoch)1)).Error);
        }
    }
}
