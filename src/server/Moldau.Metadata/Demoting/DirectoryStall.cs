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

    /// <summary>Maximum number of stalls in a heartbeat. Further log directories are not judged.</summary>
    private const int EntriesMax = 256;

    /// <summary>Gets whether the limit is so near that the controller has to examine the other brokers, to decide in time.</summary>
    public bool IsSuspect => LimitMs - ForMs <= LimitMinMs - ReportedMs;

    /// <summary>Gets whether the limit is reached.</summary>
    public bool IsOverdue => ForMs >= LimitMs;

    /// <summary>Returns stalls as a heartbeat carries them.</summary>
    public static StallSample[] ToSamples(IEnumerable<DirectoryStall> stalls) =>
        [.. stalls.Take(EntriesMax).Select(static each => new StallSample(each.Directory, each.ForMs, each.LimitMs))];

    /// <summary>Returns the stalls in a heartbeat.</summary>
    public static ImmutableArray<DirectoryStall> Of(BrokerHeartbeatRequest heartbeat) =>
        [.. from each in (heartbeat.Stalls ?? []).Take(EntriesMax) select new DirectoryStall(each.Directory, each.ForMs, each.LimitMs)];
}
