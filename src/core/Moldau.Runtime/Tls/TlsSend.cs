using System.Net.Security;
using System.Runtime.CompilerServices;
using Moldau.Protocol;

namespace Moldau.Runtime.Tls;

/// <summary>
/// Encrypts segments in order with few TLS records and system calls: small pieces are copied side by side, large ones are encrypted in
/// place, and file regions are read into a buffer. One send at a time.
/// </summary>
internal sealed class TlsSend(SslStream encrypted, ConnectionStream stream, BufferPool buffers, DiskReads? disk)
{
    private PooledBuffer? staging;
    private int staged;

    [AsyncMethodBuilder(typeof(LoopTaskBuilder))]
    public async ValueTask SendAsync(IReadOnlyList<WireSegment> segments, CancellationToken cancellation)
    {
        long total = 0;
        for (int i = 0; i < segments.Count; i++)
            total += segments[i].Length;
        // Also a single record, because SslStream allocates if its write has to wait, as for a send that is submitted with others.
        stream.Collect(total);
        try
        {
            if (segments.Count > 1 || segments[0].Region is not null)
                staging = buffers.RentUpTo((int)Math.Min(total, TransportLimits.CopiedRegionBytes), TransportLimits.StagedPieceMaxBytes);
            for (int i = 0; i < segments.Count; i++)
            {
                if (segments[i].Region is { } region)
                    await AddAsync(region, cancellation);
                else
                    await AddAsync(segments[i].Memory, cancellation);
            }

            await WriteStagedAsync(cancellation);
            await stream.SendCollectedAsync(cancellation);
        }
        finally
        {
            staging?.Dispose();
            staging = null;
            staged = 0;
            stream.EndCollection();
        }
    }

    [AsyncMethodBuilder(typeof(LoopTaskBuilder))]
    private async ValueTask AddAsync(ReadOnlyMemory<byte> bytes, CancellationToken cancellation)
    {
        if (bytes.IsEmpty)
            return;
        if (staging is null || bytes.Length > TransportLimits.StagedPieceMaxBytes)
        {
            await WriteStagedAsync(cancellation);
            await encrypted.WriteAsync(bytes, cancellation);
            return;
        }

        if (staged + bytes.Length > staging.Capacity)
            await WriteStagedAsync(cancellation);
        bytes.CopyTo(staging.Memory[staged..]);
        staged += bytes.Length;
    }

    [AsyncMethodBuilder(typeof(LoopTaskBuilder))]
    private async ValueTask AddAsync(FileRegion region, CancellationToken cancellation)
    {
        for (int done = 0, count; done < region.Length; done += count)
        {
            if (staged == staging!.Capacity)
                await WriteStagedAsync(cancellation);
            count = Math.Min(region.Length - done, staging.Capacity - staged);
            await ReadAsync(new FileRegion(region.File, region.Position + done, count), staging.Memory.Slice(staged, count));
            staged += count;
        }
    }

    // What is not in the page cache is read on a thread that may block.
    private ValueTask ReadAsync(FileRegion region, Memory<byte> target)
    {
        if (disk is not null)
            return disk.FillAsync(region, target);
        region.ReadInto(target.Span);
        return default;
    }

    private ValueTask WriteStagedAsync(CancellationToken cancellation)
    {
        if (staged == 0)
            return default;
        ReadOnlyMemory<byte> bytes = staging!.Memory[..staged];
        staged = 0;
        return encrypted.WriteAsync(bytes, cancellation);
    }
}
