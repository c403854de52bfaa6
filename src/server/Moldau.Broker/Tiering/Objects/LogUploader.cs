using System.Runtime.InteropServices;
using Moldau.ObjectStores;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Protocol.Compression;
using Moldau.Runtime;
using Moldau.Tiering.Objects;
using PooledBuffer = Moldau.Protocol.Compression.PooledBuffer;

namespace Moldau.Broker.Tiering.Objects;

/// <summary>Writes the logs of segments to their objects, a piece at a time and within the node's rate of uploads. Thread-safe.</summary>
internal sealed class LogUploader(IObjectStore store, SegmentObjectOptions options, IScheduler scheduler)
{
    // Small chunks are read together: each piece costs a change of threads.
    private const int PieceBytes = 4 << 20;

    private readonly Lock gate = new();
    private double busyUntilMs;

    /// <summary>Uploads a log. Returns how it lies in its object.</summary>
    public async Task<ChunkIndex> UploadAsync(
        string key,
        FileRegion log,
        Func<int, CancellationToken, Task> throttle,
        CancellationToken cancellation
    )
    {
        bool compresses = await ShouldCompressAsync(log);
        // Tiny compressed chunks would make the manifest too large to be read.
        int chunkBytes = Math.Max(options.ChunkBytes, compresses ? (log.Length / SegmentManifest.CompressedChunksMax) + 1 : 1),
            pieceBytes = compresses ? Math.Max(1, PieceBytes / chunkBytes) * chunkBytes : PieceBytes;
        List<int> sizes = [];
        using PooledBuffer plain = new(),
            frames = new();
        await using IObjectUpload upload = store.BeginUpload(key);
        for (long position = 0; position < log.Length; position += pieceBytes)
        {
            FileRegion piece = log with { Position = position, Length = (int)Math.Min(pieceBytes, log.Length - position) };
            await throttle(piece.Length, cancellation);
            await RunReadAsync(log, () =>
            {
                Read(piece, plain);
                if (compresses)
                    Compress(plain.Span, chunkBytes, frames, sizes);
            });
            Memory<byte> stored = compresses ? frames.Memory : plain.Memory;
            await PaceAsync(stored.Length, cancellation);
            await upload.WriteAsync(stored, cancellation);
        }

        await upload.CompleteAsync(cancellation);
        return compresses
            ? ChunkIndex.Compressed(chunkBytes, log.Length, CollectionsMarshal.AsSpan(sizes))
            : ChunkIndex.Plain(chunkBytes, log.Length);
    }

    /// <summary>Waits until the rate allows some more bytes.</summary>
    public Task PaceAsync(int bytes, CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        if (options.UploadBytesPerSecond is not { } rate)
            return Task.CompletedTask;
        double waitMs;
        lock (gate)
        {
            long nowMs = scheduler.Time.MonotonicMs;
            waitMs = Math.Max(0, busyUntilMs - nowMs);
            busyUntilMs = nowMs + waitMs + (bytes * 1000.0 / rate);
        }

        return scheduler.Delay(TimeSpan.FromMilliseconds(waitMs), cancellation);
    }

    private static void Read(FileRegion piece, PooledBuffer target)
    {
        target.Clear();
        piece.ReadInto(target.GetSpan(piece.Length)[..piece.Length]);
        target.Advance(piece.Length);
    }

    private static void Compress(ReadOnlySpan<byte> piece, int chunkBytes, PooledBuffer frames, List<int> sizes)
    {
        frames.Clear();
        for (int at = 0; at < piece.Length; at += chunkBytes)
        {
            int before = frames.Length;
            ReadOnlySpan<byte> chunk = piece.Slice(at, Math.Min(chunkBytes, piece.Length - at));
            RecordCompression.Compress(CompressionType.Zstd, CompressionLevels.ZstdDefault, chunk, frames);
            sizes.Add(frames.Length - before);
        }
    }

    private async Task<bool> ShouldCompressAsync(FileRegion log)
    {
        if (!options.Compresses || log.Length < RecordBatchLayout.HeaderBytes)
            return false;
        if (!options.SkipsCompressedSegments)
            return true;
        byte[] header = new byte[RecordBatchLayout.HeaderBytes];
        await RunReadAsync(log, () => log.ReadInto(header));
        return new RecordBatchHeader(header).Compression == CompressionType.None;
    }

    private Task RunReadAsync(FileRegion log, Action read) =>
        log.File.RunRead(read) ?? scheduler.RunBlockingOn(SegmentObjects.Threads, read);
}
