using System.Buffers.Binary;
using Moldau.Protocol.Messages;

namespace Moldau.Coordinators.Sharing.State;

/// <summary>
/// Represents the place in its log at which the epoch of a leader begins. A later leader whose log lacks that epoch needs it to tell an
/// epoch without records from one that an unclean election has removed.
/// </summary>
/// <param name="FormerEpoch">The epoch of the record before <paramref name="Offset"/>; -1 if the log has none.</param>
/// <param name="Offset">The first offset of the leader's epoch.</param>
public readonly record struct EpochOrigin(int FormerEpoch, long Offset)
{
    private const int Bytes = sizeof(int) + sizeof(long);

    /// <summary>Returns the origin among tagged fields; null if it is absent.</summary>
    public static EpochOrigin? In(List<UnknownTag>? tags) =>
        OwnTags.ShareState.Origin.In(tags) is { Length: >= Bytes } data
            ? new(BinaryPrimitives.ReadInt32BigEndian(data), BinaryPrimitives.ReadInt64BigEndian(data.AsSpan(sizeof(int))))
            : null;

    /// <summary>Returns tagged fields that hold the origin.</summary>
    public List<UnknownTag> ToFields()
    {
        byte[] data = new byte[Bytes];
        BinaryPrimitives.WriteInt32BigEndian(data, FormerEpoch);
        BinaryPrimitives.WriteInt64BigEndian(data.AsSpan(sizeof(int)), Offset);
        return [OwnTags.ShareState.Origin.With(data)];
    }
}
