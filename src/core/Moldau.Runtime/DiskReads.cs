using Moldau.Protocol;

namespace Moldau.Runtime;

/// <summary>Reads file regions into the page cache on a thread that may block, before a socket thread sends them.</summary>
/// <param name="runBlocking">Runs blocking work and completes when the work is done. Used for files whose disk has no threads of its
/// own.</param>
/// <param name="buffers">Buffers for the bytes read. Their content is discarded: only the page cache matters.</param>
internal sealed class DiskReads(Func<Action, Task> runBlocking, BufferPool buffers)
{
    /// <inheritdoc cref="PageCache.TellsAbout"/>
    public static bool TellsCached(Microsoft.Win32.SafeHandles.SafeFileHandle file) => PageCache.TellsAbout(file);

    /// <summary>Completes when the region has been read.</summary>
    public Task ReadAsync(FileRegion region) => RunAsync(region, () =>
        {
            using PooledBuffer target = buffers.Rent(Math.Min(region.Length, TransportLimits.CopiedRegionBytes));
            for (int done = 0, count; done < region.Length; done += count)
            {
                count = region.Read(region.Position + done, target.Span[..Math.Min(target.Capacity, region.Length - done)]);
                // End of the file. The send that follows reports it.
                if (count == 0)
                    return;
            }
        });

    /// <summary>Fills the target from the beginning of the region: on this thread if the bytes are in the page cache.</summary>
    public ValueTask FillAsync(FileRegion region, Memory<byte> target) =>
        region.TryReadCached(target.Span) ? default : new ValueTask(FillFromDiskAsync(region, target));

    // Separate method, so that a cached read allocates no closure.
    private Task FillFromDiskAsync(FileRegion region, Memory<byte> target) => RunAsync(region, () => region.ReadInto(target.Span));

    private Task RunAsync(FileRegion region, Action read) => region.File.RunRead(read) ?? runBlocking(read);
}
