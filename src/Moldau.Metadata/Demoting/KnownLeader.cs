using System.Collections.Immutable;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Metadata.Demoting;

/// <summary>Represents the leader of a partition in a heartbeat, through which a broker with a stalled metadata log learns of successors.</summary>
/// <param name="TopicId">The topic.</param>
/// <param name="Partition">The number of the partition.</param>
/// <param name="Leader">The leader.</param>
/// <param name="Epoch">The leader epoch.</param>
public readonly record struct KnownLeader(Uuid TopicId, int Partition, int Leader, int Epoch)
{
    private const int EntryBytes = Uuid.Size + 3 * sizeof(int);

    /// <summary>Maximum number of leaders in a heartbeat. A partition that has got its answer makes room for another.</summary>
    private const int EntriesMax = 10_000;

    /// <summary>Returns the tagged field of a heartbeat or its response with leaders; none without them.</summary>
    public static UnknownTag[] ToTags(IReadOnlyList<KnownLeader> leaders)
    {
        if (leaders.Count == 0)
            return [];
        using var writer = new WireWriter();
        foreach (KnownLeader known in leaders.Take(EntriesMax))
        {
            writer.WriteUuid(known.TopicId);
            writer.WriteInt32(known.Partition);
            writer.WriteInt32(known.Leader);
            writer.WriteInt32(known.Epoch);
        }

        return [OwnTags.BrokerHeartbeat.Leaders.With(writer.ToArray())];
    }

    /// <summary>Returns the leaders in tagged fields; none if the field is missing or malformed.</summary>
    public static ImmutableArray<KnownLeader> FromTags(List<UnknownTag>? tags)
    {
        if (OwnTags.BrokerHeartbeat.Leaders.In(tags) is not { } data || data.Length % EntryBytes != 0)
            return [];
        var reader = new WireReader(data);
        var leaders = new KnownLeader[Math.Min(data.Length / EntryBytes, EntriesMax)];
        for (int i = 0; i < leaders.Length; i++)
            leaders[i] = new(reader.ReadUuid(), reader.ReadInt32(), reader.ReadInt32(), reader.ReadInt32());
        return [.. leaders];
    }
}
