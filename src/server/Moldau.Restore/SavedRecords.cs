using Moldau.Broker.Backups;
using Moldau.Broker.Backups.Restoring;
using Moldau.Broker.Tiering.Objects;
using Moldau.Protocol.Batches;
using Moldau.Runtime;
using Moldau.Tiering.Backups;

namespace Moldau.Restore;

/// <summary>Reads the records of a saved log without a disk, for a plan.</summary>
internal sealed class SavedRecords(BackupReader reader, SegmentObjects objects, IScheduler scheduler)
{
    /// <summary>Passes the key and the value of each downloaded record that has a key to a function.</summary>
    public async Task ReadAsync(LogSource source, Action<byte[], byte[]?> read, CancellationToken cancellation)
    {
        foreach (SavedSegment segment in source.Downloads)
        {
            var download = new SegmentDownload(segment.Segment, objects, scheduler);
            while (await download.NextAsync(cancellation) is { IsEmpty: false } batches)
                Read(batches, source.Log, read);
        }

        foreach (TailPiece piece in source.Log.Tail)
            Read(await reader.ReadAsync(piece, cancellation), source.Log, read);
    }

    private static void Read(ReadOnlyMemory<byte> batches, SavedLog log, Action<byte[], byte[]?> read)
    {
        var walk = new RecordBatchEnumerator(batches.Span);
        while (walk.MoveNextOrThrow())
        {
            RecordBatchHeader batch = walk.Current;
            if (batch.IsControl || batch.LastOffset.Value < log.StartOffset || batch.BaseOffset.Value >= log.EndOffset)
                continue;
            using RecordReader records = RecordReader.Open(batches.Slice(walk.Position, batch.SizeInBytes));
            while (records.MoveNext())
            {
                if (records.Current.Key.ToArray() is { } key)
                    read(key, records.Current.Value.ToArray());
            }
        }
    }
}
