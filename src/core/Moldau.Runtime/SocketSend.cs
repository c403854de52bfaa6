using System.Net.Sockets;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Moldau.Protocol;

namespace Moldau.Runtime;

/// <summary>
/// Sends segments in order with as few system calls as possible: small pieces and small file regions are copied side by side into one
/// staging buffer, large pieces are sent in place with a vectored send, and large file regions with sendfile. One send at a time.
/// </summary>
internal sealed class SocketSend(Socket socket, ISocketBytes bytes, BufferPool buffers, DiskReads? disk)
{
    private readonly List<ArraySegment<byte>> pieces = [];

    // `missing` is a small region that must be read from the disk before it is sent. `fetched` has just been read, and is sent even if the
    // page cache has dropped it again.
    private FileRegion? missing,
        fetched;

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder))]
    public async ValueTask SendAsync(IReadOnlyList<WireSegment> segments, CancellationToken cancellation)
    {
        int next = 0;
        while (next < segments.Count)
        {
            if (segments[next].Region is { Length: >= TransportLimits.SendFileMinBytes } region)
            {
                await SendRegionAsync(region, cancellation);
                next++;
            }
            else
            {
                next = await SendPiecesAsync(segments, next, cancellation);
            }
        }
    }

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    private async ValueTask<int> SendPiecesAsync(IReadOnlyList<WireSegment> segments, int from, CancellationToken cancellation)
    {
        FileRegion? next =
            from + 1 < segments.Count && segments[from + 1].Region is { Length: >= TransportLimits.SendFileMinBytes } region
                ? region
                : null;
        if (segments[from].Region is null && (next is not null || from + 1 == segments.Count))
        {
            ReadOnlyMemory<byte> head = segments[from].Memory;
            // The header leaves in one packet with the first bytes of the region. Sent separately it would wake the client before there are
            // records.
            if (next is { } behind && SendFile.Serves(behind) && head.Length > 0)
                head = head[TrySendHead(head.Span)..];
            await bytes.SendAsync(head, cancellation);
            return from + 1;
        }

        using PooledBuffer staging = buffers.RentUpTo(TransportLimits.StagingBytes, TransportLimits.SendFileMinBytes);
        int end = Gather(segments, from, staging);
        if (pieces.Count == 1)
            await bytes.SendAsync(pieces[0], cancellation);
        else
            await bytes.SendAsync(pieces, cancellation);
        fetched = missing;
        if (missing is { } cold)
            await disk!.ReadAsync(cold);
        missing = null;
        return end;
    }

    private int TrySendHead(ReadOnlySpan<byte> head)
    {
        int sent = Math.Max(0, SocketCalls.TrySend(socket.SafeHandle, head, more: true));
        bytes.CountSent(sent);
        return sent;
    }

    // Fills `pieces` from the segments. Stops before a region for sendfile, and when the staging buffer is full.
    private int Gather(IReadOnlyList<WireSegment> segments, int from, PooledBuffer staging)
    {
        pieces.Clear();
        int staged = 0,
            stagedFrom = 0,
            next = from;
        for (; next < segments.Count && pieces.Count < TransportLimits.GatheredPieces; next++)
        {
            WireSegment segment = segments[next];
            if (segment.Length == 0)
                continue;
            if (segment.Region is { Length: >= TransportLimits.SendFileMinBytes })
                break;
            if (segment.Region is null && segment.Length > TransportLimits.StagedPieceMaxBytes)
            {
                AddStaged(staging, stagedFrom, staged);
                stagedFrom = staged;
                pieces.Add(ArrayOf(segment.Memory));
                continue;
            }

            if (staged + segment.Length > staging.Capacity)
                break;
            Span<byte> target = staging.Span.Slice(staged, segment.Length);
            if (segment.Region is { } region)
            {
                if (!TryReadNow(region, target))
                    break;
            }
            else
            {
                segment.Memory.Span.CopyTo(target);
            }

            staged += segment.Length;
        }

        AddStaged(staging, stagedFrom, staged);
        return next;
    }

    // Returns false if the region must be read from the disk, which would block this thread.
    private bool TryReadNow(FileRegion region, Span<byte> target)
    {
        if (disk is null || fetched == region)
        {
            region.ReadInto(target);
        }
        else if (!region.TryReadCached(target))
        {
            missing = region;
            return false;
        }

        return true;
    }

    private void AddStaged(PooledBuffer staging, int from, int to)
    {
        if (to > from)
            pieces.Add(new ArraySegment<byte>(staging.Array, from, to - from));
    }

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder))]
    private async ValueTask SendRegionAsync(FileRegion region, CancellationToken cancellation)
    {
        int present = 0;
        while (region.Length > 0)
        {
            if (present == 0)
                present = await LookAheadAsync(region);
            int sent = await bytes.SendFileAsync(new FileRegion(region.File, region.Position, present), cancellation);
            if (sent > 0)
                bytes.CountSent(sent);
            else
                sent = await SendCopyAsync(region, cancellation);
            present = Math.Max(0, present - sent);
            region = new FileRegion(region.File, region.Position + sent, region.Length - sent);
        }
    }

    // Sendfile blocks when pages are missing from the page cache. Returns how many bytes were checked.
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    private async ValueTask<int> LookAheadAsync(FileRegion region)
    {
        int length = Math.Min(region.Length, TransportLimits.LookAheadBytes);
        if (disk is not null && !PageCache.Holds(region.File.Handle, region.Position, length))
            await disk.ReadAsync(new FileRegion(region.File, region.Position, length));
        return length;
    }

    // There is no sendfile for this file, it has failed, or it cannot wait for room in the socket as an ordinary send does.
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    private async ValueTask<int> SendCopyAsync(FileRegion region, CancellationToken cancellation)
    {
        int most = SendFile.Serves(region) ? TransportLimits.SendFileRetryBytes : TransportLimits.CopiedRegionBytes;
        using PooledBuffer copy = buffers.RentUpTo(Math.Min(region.Length, most), TransportLimits.SendFileMinBytes);
        int count = Math.Min(region.Length, copy.Capacity);
        // With sendfile, the region has been looked at ahead.
        if (disk is null || SendFile.Serves(region))
            region.ReadInto(copy.Span[..count]);
        else
            await disk.FillAsync(region, copy.Memory[..count]);
        await bytes.SendAsync(copy.Memory[..count], cancellation);
        return count;
    }

    private static ArraySegment<byte> ArrayOf(ReadOnlyMemory<byte> memory)
    {
        Invariant.That(MemoryMarshal.TryGetArray(memory, out ArraySegment<byte> array));
        return array;
    }
}
