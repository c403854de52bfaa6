using Moldau.Broker.Tiering.Objects;
using Moldau.Tiering;
using Moldau.Tiering.Objects;

namespace Moldau.Broker.Tests.Tiering.Objects;

internal static class IndexReads
{
    /// <summary>Reads the manifest and an index. Returns null if the segment has no such index, or an empty one.</summary>
    public static async Task<byte[]?> ReadIndexAsync(
        this SegmentObjects objects,
        RemoteSegment segment,
        SegmentIndexKind kind,
        CancellationToken cancellation
    ) => await objects.ReadIndexAsync(segment, await objects.ReadManifestAsync(segment, cancellation), kind, cancellation);
}
