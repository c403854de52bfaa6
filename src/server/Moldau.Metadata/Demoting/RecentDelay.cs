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
    /// <summary>Maximum number of delays in a heartbeat. Further log directories are not judged.</summary>
    private const int EntriesMax = 256;

    /// <summary>Gets whether this is about the process, and not about a log directory.</summary>
    public bool IsOfProcess => Directory is null;

    /// <summary>Returns delays as a heartbeat carries them.</summary>
    public static DelaySample[] ToSamples(IEnumerable<RecentDelay> delays) =>
        [
            .. from each in delays.Take(EntriesMax)
            select new DelaySample(each.Directory ?? Uuid.Zero, each.SustainedMs, each.MedianMs, each.BytesPerSecond),
        ];

    /// <summary>Returns the delays in a heartbeat.</summary>
    public static ImmutableArray<RecentDelay> Of(BrokerHeartbeatRequest heartbeat) =>
        [
            .. from each in (heartbeat.Delays ?? []).Take(EntriesMax)
            select new RecentDelay(
                each.Directory == Uuid.Zero ? null : each.Directory,
                each.SustainedMs,
                each.MedianMs,
                each.BytesPerSecond
            ),
        ];
}
