using Microsoft.Win32.SafeHandles;
using Moldau.Protocol;

namespace Moldau.Broker.Tiering.Cache;

/// <summary>
/// Represents whole batches of a segment in a file of the cache, from the moment they are asked for. <see cref="BlockCache"/> changes it
/// under its lock; file, layout and end do not change once it is loaded.
/// </summary>
internal sealed class CachedBlock(BlockCache cache, SegmentMap map, int start, int end, bool isEndGuessed) : IRegionFile
{
    /// <summary>Gets the id of the segment.</summary>
    public Uuid Segment { get; } = map.Segment.Id;

    /// <summary>Gets or sets the map of the segment, until the download has ended.</summary>
    public SegmentMap? Map { get; set; } = map;

    /// <summary>Gets the position of the first batch in the segment.</summary>
    public int Start => start;

    /// <summary>Gets or sets the position after the last batch. The download may change it.</summary>
    public int End { get; set; } = end;

    /// <summary>Gets or sets whether it is not known that a batch begins at the end, since the index has no entry near it.</summary>
    public bool IsEndGuessed { get; set; } = isEndGuessed;

    /// <summary>Gets the end of the download.</summary>
    public SharedOutcome Loaded { get; } = new();

    /// <summary>Gets or sets the result of the download.</summary>
    public BlockFile? File { get; set; }

    /// <summary>Gets or sets the number of references: of the download, of waiting reads and of regions.</summary>
    public int Holds { get; set; } = 1;

    /// <summary>Gets or sets the space that is counted for the block; 0 while it waits for some.</summary>
    public int ReservedBytes { get; set; }

    /// <summary>Gets or sets who is expected to read the block.</summary>
    public BlockInterest Interest { get; set; }

    /// <summary>Gets or sets when the block was last loaded, read or asked for.</summary>
    public long UsedMs { get; set; }

    /// <summary>Gets or sets whether it was last read, or is read ahead, for a scan (<see cref="ColdReadOptions.ScanBytes"/>).</summary>
    public bool IsScanned { get; set; }

    /// <summary>Gets or sets the place in the order of use; null once the block is evicted.</summary>
    public LinkedListNode<CachedBlock>? Node { get; set; }

    public SafeFileHandle? Handle => File!.Content.Handle;

    public int Read(long position, Span<byte> target) => File!.Content.Read(position, target);

    public int ReadCached(long position, Span<byte> target) => File!.Content.ReadCached(position, target);

    public Task RunRead(Action read) => cache.Folder.RunAsync(read);

    public void ReadFailed(IOException failure) => cache.Drop(this, failure);

    public void Release() => cache.Release(this);
}

/// <summary>Specifies who is expected to read a block, in the order of eviction.</summary>
internal enum BlockInterest
{
    /// <summary>Its last reader has reached its end.</summary>
    None,

    /// <summary>A reader is within it, or on the way to it.</summary>
    Expected,

    /// <summary>A read has asked for it, and has not got it yet.</summary>
    Demanded,
}
