using System.Buffers.Binary;
using System.Text;
using Moldau.Client.Producing;

namespace Moldau.Streams.Tests.Generated;

/// <summary>The input of a seed, in the order in which it is written: two streams and a table.</summary>
internal sealed class GeneratedInput
{
    /// <summary>All times are multiples of this, so that each processor can set its timers to times that no record has.</summary>
    public const long Tick = 64;

    private const int ValuesMax = 1000;

    public static readonly string[] Topics = ["a", "b", "rows"];

    // In one, two or three partitions, each gets one of them.
    private static readonly string[] ClosingKeys = ["z0", "z1", "z2", "z3", "z4", "z5"];

    private readonly Random oddities;

    /// <param name="random">Chooses the keys, values and times.</param>
    /// <param name="seed">Chooses tombstones, wrong clocks, and the past of the table.</param>
    /// <param name="startMs">The time of the first record.</param>
    /// <param name="rounds">The rounds of records that close the windows.</param>
    public GeneratedInput(Random random, int seed, long startMs, int rounds)
    {
        (DisorderMs, oddities) = (random.Next(2) * random.Next(1, 80) * Tick, new Random(~seed));
        (HasTimeInValues, DelayMs) = (oddities.Next(2) == 0, oddities.Next(2) * 600_000);
        (int keys, int count) = (random.Next(1, 9), random.Next(20, 100));
        int withRows = oddities.GetItems([count, count, count / 2, 0], 1)[0];
        long nowMs = startMs / Tick * Tick;
        for (int left = withRows == count ? oddities.Next(2) * 16 : 0; left > 0; left--)
            Past.Add(new("rows", $"k{oddities.Next(keys)}", oddities.Next(3) == 0 ? null : oddities.Next(ValuesMax), nowMs += Tick));
        nowMs += DisorderMs + Tick;
        for (int left = count; left > 0; left--)
        {
            nowMs += Tick * random.Next(1, random.Next(10) == 0 ? 400 : 30);
            long? value = random.Next(12) == 0 ? null : random.Next(ValuesMax);
            (string topic, string key) = (Topics[random.Next(Topics.Length)], $"k{random.Next(keys)}");
            long timeMs = nowMs - (random.NextInt64((DisorderMs / Tick) + 1) * Tick);
            if (topic != "rows" || left <= withRows)
                Add(new Event(topic, key, value, timeMs) { WrittenMs = nowMs });
        }

        for (int round = 1; round <= rounds; round++)
            Events.AddRange(
                from topic in Topics[..2]
                from key in ClosingKeys
                select new Event(topic, key, 1, nowMs + (round * 6000 * Tick))
            );
    }

    /// <summary>Gets how far a record can be behind one that was written before it. It is also the grace of all windows.</summary>
    public long DisorderMs { get; }

    /// <summary>Gets whether the sources take the time from the value, which is the time in front of the number.</summary>
    public bool HasTimeInValues { get; }

    /// <summary>Gets the changes of the table before the first record of a stream, which compaction may remove. Often there are none.</summary>
    public List<Event> Past { get; } = [];

    public List<Event> Events { get; } = [];

    /// <summary>Gets how much later than their times in the values all records are written.</summary>
    private long DelayMs { get; }

    public static DateTimeOffset TimeOf(long value) => DateTimeOffset.FromUnixTimeMilliseconds(value / ValuesMax);

    public static long NumberOf(long value) => value % ValuesMax;

    public ProducerRecord RecordOf(Event input)
    {
        byte[]? value =
            input.Value is not null ? new byte[sizeof(long)]
            : input.IsUndecodable ? [1, 2, 3]
            : null;
        if (input.Value is { } number)
            BinaryPrimitives.WriteInt64BigEndian(value, number + (HasTimeInValues ? (input.TimeMs + input.AheadMs) * ValuesMax : 0));
        return new(input.Topic, Encoding.UTF8.GetBytes(input.Key), value)
        {
            Timestamp = DateTimeOffset.FromUnixTimeMilliseconds(HasTimeInValues ? input.WrittenMs + DelayMs : input.TimeMs),
        };
    }

    public Event[] Of(string topic) => [.. Past.Concat(Events).Where(each => each.Topic == topic && !Event.Closes(each.Key))];

    private void Add(Event next)
    {
        bool isOfStream = next.Topic != "rows";
        Events.Add(next with { IsUndecodable = isOfStream && oddities.Next(2) == 0 });

        // After the latest record of all, the time of its partition is known whatever the partitions are.
        if (HasTimeInValues && isOfStream && next.Value is not null && next.TimeMs == next.WrittenMs && oddities.Next(8) == 0)
            Events.Add(next with { Value = oddities.Next(ValuesMax), AheadMs = 3_600_000 });
    }
}
