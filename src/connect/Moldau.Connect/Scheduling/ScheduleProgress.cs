using System.Globalization;

namespace Moldau.Connect.Scheduling;

/// <summary>Represents the place of a schedule in the order of delivery: by its time, and then by its offset.</summary>
internal readonly record struct ScheduleTurn(long AtMs, long Offset) : IComparable<ScheduleTurn>
{
    /// <summary>Gets the turn before all schedules.</summary>
    public static ScheduleTurn None => new(0, 0);

    public int CompareTo(ScheduleTurn other) => AtMs != other.AtMs ? AtMs.CompareTo(other.AtMs) : Offset.CompareTo(other.Offset);

    public bool IsAfter(ScheduleTurn other) => CompareTo(other) > 0;
}

/// <summary>Represents which schedules of a partition have been delivered, in a few numbers: the source offset. Not thread-safe.</summary>
/// <remarks>
/// Schedules are delivered in their turns. So those that were read, and whose turn is not after <see cref="Delivered"/>, are done. A new
/// schedule whose turn has passed keeps that true by being delivered at once. That would be too early only after the clock was set back:
/// then the pair is kept as an earlier one, and the turns begin again.
/// </remarks>
/// <param name="topicId">The id of the topic to which the offsets belong.</param>
internal sealed class ScheduleProgress(string topicId)
{
    public const string TopicIdKey = "topic_id";

    private readonly List<(long Read, ScheduleTurn Delivered)> earlier = [];

    public string TopicId => topicId;

    /// <summary>Gets or sets the offset of the first pending schedule, or <see cref="Read"/>. A new task reads from there.</summary>
    public long Start { get; set; }

    /// <summary>Gets or sets the offset after the last record that was read.</summary>
    public long Read { get; set; }

    /// <summary>Gets or sets the turn of the last schedule that was delivered in its turn.</summary>
    public ScheduleTurn Delivered { get; set; } = ScheduleTurn.None;

    /// <summary>Reads a source offset.</summary>
    /// <exception cref="ConnectException">It is none of this connector.</exception>
    public static ScheduleProgress Parse(IReadOnlyDictionary<string, object?> offset)
    {
        var progress = new ScheduleProgress(offset.GetValueOrDefault(TopicIdKey) as string ?? throw Invalid(TopicIdKey))
        {
            Start = Number("start"),
            Read = Number("read"),
            Delivered = new ScheduleTurn(Number("delivered_at"), Number("delivered_offset")),
        };
        foreach (string pair in (offset.GetValueOrDefault("earlier") as string ?? "").Split(',', StringSplitOptions.RemoveEmptyEntries))
        {
            long[] numbers =
            [
                .. pair.Split(':').Select(static text => long.TryParse(text, CultureInfo.InvariantCulture, out long each) ? each : -1),
            ];
            progress.earlier.Add(
                numbers is [>= 0, >= 0, >= 0] ? (numbers[0], new ScheduleTurn(numbers[1], numbers[2])) : throw Invalid("earlier")
            );
        }

        return progress.Start <= progress.Read ? progress : throw Invalid("start");

        long Number(string key) => offset.GetValueOrDefault(key) is long and >= 0L and var number ? (long)number : throw Invalid(key);

        static ConnectException Invalid(string key) => new($"'{key}' is missing or invalid in the offset of a partition of schedules");
    }

    /// <summary>Returns whether a schedule that was read before has been delivered, unless it was replaced.</summary>
    public bool IsDone(ScheduleTurn turn)
    {
        foreach ((long read, ScheduleTurn delivered) in earlier)
        {
            if (turn.Offset < read && !turn.IsAfter(delivered))
                return true;
        }

        return !turn.IsAfter(Delivered);
    }

    /// <summary>Begins the turns again, for the records that have not been read yet and those that are pending.</summary>
    public void Rewind()
    {
        earlier.Add((Read, Delivered));
        Delivered = ScheduleTurn.None;
    }

    /// <summary>Forgets the records from an offset on, whose offsets new ones will get.</summary>
    public void Truncate(long end)
    {
        Start = Math.Min(Start, end);
        Read = end;
        for (int i = 0; i < earlier.Count; i++)
            earlier[i] = (Math.Min(earlier[i].Read, end), earlier[i].Delivered);
    }

    /// <summary>Returns the source offset.</summary>
    public Dictionary<string, object?> ToOffset()
    {
        earlier.RemoveAll(each => each.Read <= Start || !each.Delivered.IsAfter(Delivered));
        var offset = new Dictionary<string, object?>
        {
            [TopicIdKey] = topicId,
            ["start"] = Start,
            ["read"] = Read,
            ["delivered_at"] = Delivered.AtMs,
            ["delivered_offset"] = Delivered.Offset,
        };
        if (earlier.Count > 0)
            offset["earlier"] = string.Join(
                ',',
                earlier.Select(static each => FormattableString.Invariant($"{each.Read}:{each.Delivered.AtMs}:{each.Delivered.Offset}"))
            );
        return offset;
    }
}
