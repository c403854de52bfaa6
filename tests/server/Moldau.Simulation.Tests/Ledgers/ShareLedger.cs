using System.Globalization;
using Moldau.Simulation.Tests.Clients;

namespace Moldau.Simulation.Tests.Ledgers;

/// <summary>
/// Remembers what has become of the records of a share group: each one ends once, by a member that accepts or rejects it, or because it was
/// delivered too often. None is delivered after its end, and none is passed over.
/// </summary>
internal sealed class ShareLedger(string group, int deliveryLimit)
{
    private readonly SortedDictionary<(Partition Partition, long Offset), SharedOffset> offsets = [];
    private long moment;

    /// <summary>Gets or sets the number of fetches whose answers were lost. The records in them were delivered, too.</summary>
    public int LostFetches { get; set; }

    /// <summary>Returns the next moment.</summary>
    public long Now() => ++moment;

    /// <summary>A member has got a record.</summary>
    /// <param name="partition">The partition.</param>
    /// <param name="offset">The offset.</param>
    /// <param name="member">The member.</param>
    /// <param name="count">The number of deliveries, as the node counts them.</param>
    /// <param name="asked">When the member has asked for records; null if it has asked a former leader.</param>
    public void Deliver(Partition partition, long offset, string member, int count, long? asked)
    {
        SharedOffset known = Of(partition, offset);
        if (count < 1 || count > deliveryLimit)
            throw new BrokenPromiseException($"{At(partition, offset)} is delivered for time {count}, with a limit of {deliveryLimit}");
        if (known.Ended < asked)
            throw new BrokenPromiseException($"{At(partition, offset)} is delivered to {member} after {known.Ending}");
        known.Deliveries = Math.Max(known.Deliveries, count);
    }

    /// <summary>A member is about to say that a record is not to be delivered again.</summary>
    public void Begin(Partition partition, long offset) => Of(partition, offset).IsDecided = true;

    /// <summary>The leader has confirmed it.</summary>
    public void End(Partition partition, long offset, string how)
    {
        SharedOffset known = Of(partition, offset);
        // What a member says too late of records before the group's start is ignored, and confirmed, as in Kafka.
        if (known.Ending is { } before && FindOpen(partition, offset + 1) is { } open)
            throw new BrokenPromiseException(
                $"{At(partition, offset)} ends twice: after {before}, {how} is confirmed, and offset {open} is still open"
            );
        known.Ending ??= how;
        known.Ended = Math.Min(known.Ended, Now());
    }

    /// <summary>Checks, when the group has finished a partition, that each record has ended for a reason.</summary>
    /// <param name="partition">The partition.</param>
    /// <param name="end">The end of the log.</param>
    public void CheckFinished(Partition partition, long end)
    {
        if (FindOpen(partition, end) is { } open)
            throw new BrokenPromiseException(
                $"{At(partition, open)} was passed over: it was delivered {Of(partition, open).Deliveries} times, and nobody has finished it"
            );
    }

    // The first record that cannot have ended yet. One ends without a member when it has been delivered too often, perhaps in lost answers.
    private long? FindOpen(Partition partition, long end)
    {
        for (long offset = 0; offset < end; offset++)
        {
            SharedOffset known = Of(partition, offset);
            if (!known.IsDecided && known.Deliveries + LostFetches < deliveryLimit)
                return offset;
        }

        return null;
    }

    private SharedOffset Of(Partition partition, long offset)
    {
        if (!offsets.TryGetValue((partition, offset), out SharedOffset? known))
            offsets.Add((partition, offset), known = new SharedOffset());
        return known;
    }

    private string At(Partition partition, long offset) =>
        string.Create(CultureInfo.InvariantCulture, $"offset {offset} of {partition} in share group {group}");

    private sealed class SharedOffset
    {
        public int Deliveries { get; set; }

        /// <summary>Gets or sets whether a member has accepted or rejected the record, whatever the answer was.</summary>
        public bool IsDecided { get; set; }

        public string? Ending { get; set; }

        public long Ended { get; set; } = long.MaxValue;
    }
}
