using Moldau.Protocol;
using Moldau.Storage.Extracts;

namespace Moldau.Broker.Tiering.Cache;

/// <summary>Represents the bytes of a block, in an open file or in memory.</summary>
/// <param name="Content">The bytes.</param>
/// <param name="Verified">The file, with reads that fail unless it still has the bytes that were written; null in memory.</param>
/// <param name="Layout">Its batches.</param>
/// <param name="Free">Deletes the file, which blocks, or returns the memory.</param>
internal sealed record BlockFile(IRegionFile Content, RepeatableRegion? Verified, BlockLayout Layout, Action Free)
{
    /// <summary>Gets whether the block has no file.</summary>
    public bool IsInMemory => Verified is null;
}
