using System.Collections.Immutable;

namespace Moldau.Tiering.Objects;

/// <summary>Describes the objects of a segment.</summary>
/// <param name="Chunks">How the log lies in its object.</param>
/// <param name="Indexes">Where each index lies in their object, by <see cref="SegmentIndexKind"/>; null if it is absent.</param>
/// <param name="Segment">The segment as it was when its copy began; null if the manifest does not tell.</param>
public sealed record SegmentManifest(ChunkIndex Chunks, ImmutableArray<IndexRange?> Indexes, RemoteSegment? Segment)
{
    /// <summary>The largest manifest that is read. That of 2 GiB in compressed chunks of 4 KiB has 1.4 MiB.</summary>
    public const int BytesMax = 4 << 20;

    /// <summary>The number of compressed chunks that always fit into <see cref="BytesMax"/>.</summary>
    public const int CompressedChunksMax = 1 << 19;

    // The names in the JSON, by SegmentIndexKind.
    internal static readonly ImmutableArray<string> IndexNames = ["offset", "timestamp", "producerSnapshot", "leaderEpoch", "transaction"];

    /// <summary>Gets the size of the object with the indexes.</summary>
    public long IndexesBytes => Indexes.Max(static range => range?.Position + (long?)range?.SizeBytes) ?? 0;

    /// <summary>Gets the index with which that object ends.</summary>
    public SegmentIndexKind LastIndex =>
        Enum.GetValues<SegmentIndexKind>().MaxBy(kind => Find(kind) is { SizeBytes: > 0 } range ? range.Position : -1);

    /// <summary>Reads a manifest.</summary>
    /// <exception cref="InvalidDataException">The manifest is damaged, of an unknown version, or that of an encrypted segment.</exception>
    public static SegmentManifest Parse(ReadOnlyMemory<byte> json) => ManifestReader.Read(json);

    /// <summary>Returns whether a manifest is that of an encrypted segment. False for a damaged one.</summary>
    public static bool IsEncrypted(ReadOnlyMemory<byte> json) => ManifestReader.IsEncrypted(json);

    /// <summary>Returns where an index lies; null if it is absent.</summary>
    public IndexRange? Find(SegmentIndexKind kind) => Indexes[(int)kind];

    /// <summary>Returns the manifest as its object contains it.</summary>
    public byte[] ToJson() => ManifestWriter.Write(this);
}

/// <summary>Represents the place of an index in the object of a segment's indexes.</summary>
public readonly record struct IndexRange(int Position, int SizeBytes);

/// <summary>Specifies an index of a segment, in the order in which they lie in their object.</summary>
public enum SegmentIndexKind
{
    /// <summary>The <c>.index</c> file.</summary>
    Offset,

    /// <summary>The <c>.timeindex</c> file.</summary>
    Time,

    /// <summary>The <c>.snapshot</c> file of the producers at the end of the segment.</summary>
    ProducerSnapshot,

    /// <summary>The <c>leader-epoch-checkpoint</c> file up to the end of the segment.</summary>
    LeaderEpochs,

    /// <summary>The <c>.txnindex</c> file.</summary>
    Transaction,
}
