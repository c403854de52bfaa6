using System.Collections.Immutable;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Metadata.Demoting;

/// <summary>Represents a log directory whose flushes make no progress at present.</summary>
/// <param name="Directory">The log directory.</param>
/// <param name="ForMs">The time without progress.</param>
/// <param name="LimitMs">The time from which on the directory counts as stalled.</param>
public readonly record struct DirectoryStall(Uuid Directory, int ForMs, int LimitMs)
{
    /// <summary>The lowest limit.</summary>
    public const int LimitMinMs = 500;

    /// <summary>The shortest time that is reported.</summary>
    public const int ReportedMs = 100;

    private const int EntryBytes = Uuid.Size + 2 * sizeof(int);

    /// <summary>Maximum number of stalls in a heartbeat. Further log directories are not judged.</summary>
    private const int EntriesMax = 256;

    /// <summary>Gets whether the limit is so near that the controller has to examine the other brokers, to decide in time.</summary>
    public bool IsSuspect => LimitMs - ForMs <= LimitMinMs - ReportedMs;

    /// <summary>Gets whether the limit is reached.</summary>
    public bool IsOverdue => ForMs >= LimitMs;

    /// <summary>Returns the tagged field of a heartbeat with stalls; none without them.</summary>
    public static UnknownTag[] ToTags(IReadOnlyList<DirectoryStall> stalls)
    {
        if (stalls.Count == 0)
            return [];
        using var writer = new WireWriter();
        foreach (DirectoryStall stall in stalls.Take(EntriesMax))
        {
            writer.WriteUuid(stall.Directory);
            writer.WriteInt32(stall.ForMs);
            writer.WriteInt32(stall.LimitMs);
        }

        return [OwnTags.BrokerHeartbeat.Stalls.With(writer.ToArray())];
    }

    /// <summary>Returns the stalls in the tagged fields of a heartbeat; none if the field is missing or malformed.</summary>
    public static ImmutableArray<DirectoryStall> FromTags(List<UnknownTag>? tags)
    {
        if (OwnTags.BrokerHeartbeat.Stalls.In(tags) is not { } data || data.Length % EntryBytes != 0)
            return [];
        var reader = new WireReader(data);
        var stalls = new DirectoryStall[Math.Min(data.Length / EntryBytes, EntriesMax)];
        for (int i = 0; i < stalls.Length; i++)
            stalls[i] = new(reader.ReadUuid(), reader.ReadInt32(), reader.ReadInt32());
        return [.. stalls];
    }
}
