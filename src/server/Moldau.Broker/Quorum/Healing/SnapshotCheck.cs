using Moldau.Broker.Quorum.Snapshots;
using Moldau.Protocol.Batches;
using Moldau.Protocol.Messages;
using Moldau.Runtime.Files;
using Moldau.Storage.Checkpoints;

namespace Moldau.Broker.Quorum.Healing;

/// <summary>Checks whole snapshots of the metadata log without decoding their records. Methods block.</summary>
internal static class SnapshotCheck
{
    /// <summary>
    /// Returns the flaw of a snapshot; null if it is intact. With <see cref="FlawKind.Header"/> nothing else is wrong, and
    /// <see cref="Mend"/> restores it.
    /// </summary>
    /// <param name="files">The file system.</param>
    /// <param name="path">The snapshot.</param>
    /// <param name="endOffset">The end offset that its name has.</param>
    /// <param name="isUncached">Whether to read the device, whose damage an intact copy in the page cache would hide.</param>
    public static Flaw? Run(IFileSystem files, string path, long endOffset, bool isUncached = false)
    {
        try
        {
            using IFile file = isUncached ? files.OpenUncached(path) : files.Open(path, FileOpen.Read);
            return Run(file, path, endOffset);
        }
        catch (FileNotFoundException)
        {
            return new Flaw(path, FlawKind.Missing, 0, 0);
        }
    }

    /// <summary>Replaces a snapshot by one with correct batch headers.</summary>
    public static void Mend(IFileSystem files, string path) => AtomicFile.Write(files, path, target =>
        {
            using IFile file = files.Open(path, FileOpen.Read);
            using var scanner = new BatchScanner(file, 0, 0, file.Length);
            while (scanner.MoveNext())
                target.Write(scanner.Position, scanner.Current.Span);
        });

    /// <summary>Returns the flaw of an open snapshot; null if it is intact.</summary>
    public static Flaw? Run(IFile file, string path, long endOffset)
    {
        (long position, long due, long length) = (0, 0, file.Length);
        using var scanner = new BatchScanner(file, 0, 0, length);
        Flaw? header = null;
        bool isClosed = false;
        while (scanner.MoveNext())
        {
            var batch = new RecordBatchHeader(scanner.Current.Span);
            if (scanner.Position != position)
                return new Flaw(path, FlawKind.Bytes, position, scanner.Position);
            long end = position + scanner.Current.Length;
            if (batch.BaseOffset != due || isClosed || (position == 0 && !HasHeader(scanner.Current, endOffset)))
                return new Flaw(path, FlawKind.Misplaced, position, end);
            if (scanner.IsMended)
                header ??= new Flaw(path, FlawKind.Header, position, end);
            (position, due, isClosed) = (
                end,
                batch.LastOffset + 1,
                ControlRecordCodec.Contains(scanner.Current, ControlRecordType.SnapshotFooter)
            );
        }

        return position < length ? new Flaw(path, FlawKind.Bytes, position, length)
            : isClosed ? header
            : new Flaw(path, FlawKind.Missing, length, length);
    }

    // A header without an end offset, such as Apache Kafka's, fits any file name.
    private static bool HasHeader(ReadOnlyMemory<byte> batch, long endOffset)
    {
        if (!new RecordBatchHeader(batch.Span).IsControl)
            return false;
        foreach (Record record in RecordReader.Open(batch))
        {
            if (record.ControlType == ControlRecordType.SnapshotHeader)
                return (ControlRecordCodec.Read<SnapshotHeaderRecord>(record).EndOffset ?? endOffset) == endOffset;
        }

        return false;
    }
}
