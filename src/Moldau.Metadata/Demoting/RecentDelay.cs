using System.Collections.Immutable;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Metadata.Demoting;

/// <summary>Represents how long the process of a broker has lately paused, or how long the flushes of a log directory took.</summary>
/// <param name="Directory">The log directory; null for the process.</param>
/// <param name="SustainedMs">The delay that nearly all samples have reached, and that goes on.</param>
/// <param name="MedianMs">The median of the samples.</param>
/// <param name="BytesPerSecond">What was appended meanwhile: to the directory, or to all of them.</param>
public readonly record struct RecentDelay(Uuid? Directory, int SustainedMs, int MedianMs, long BytesPerSecond)
{
    private const int EntryBytes = Uuid.Size + 2 * sizeof(int) + sizeof(long);

    /// <summary>Maximum number of delays in a heartbeat. Further log directories are not judged.</summary>
    private const int EntriesMax = 256;

    /// <summary>Gets whether this is about the process, and not about a log directory.</summary>
    public bool IsOfProcess => Directory is null;

    /// <summary>Returns the tagged fields of a heartbeat with delays; null if there are none.</summary>
    public static List<UnknownTag>? ToTags(IReadOnlyList<RecentDelay> delays)
    {
        if (delays.Count == 0)
            return null;
        using var writer = new WireWriter();
        foreach (RecentDelay delay in delays.Take(EntriesMax))
        {
            writer.WriteUuid(delay.Directory ?? Uuid.Zero);
            writer.WriteInt32(delay.SustainedMs);
            writer.WriteInt32(delay.MedianMs);
            writer.WriteInt64(delay.BytesPerSecond);
        }

        return [OwnTags.BrokerHeartbeat.Delays.With(writer.ToArray())];
    }

    /// <summary>Returns the delays in the tagged fields of a heartbeat; none if the field is missing or malformed.</summary>
    public static ImmutableArray<RecentDelay> FromTags(List<UnknownTag>? tags)
    {
        if (OwnTags.BrokerHeartbeat.Delays.In(tags) is not { } data || data.Length % EntryBytes != 0)
            return [];
        var reader = new WireReader(data);
        var delays = new RecentDelay[Math.Min(data.Length / EntryBytes, EntriesMax)];
        for (int i = 0; i < delays.Length; i++)
        {
            Uuid directory = reader.ReadUuid();
            delays[i] = new(directory == Uuid.Zero ? null : directory, reader.ReadInt32(), reader.ReadInt32(), reader.ReadInt64());
        }

        return [.. delays];
    }
}
