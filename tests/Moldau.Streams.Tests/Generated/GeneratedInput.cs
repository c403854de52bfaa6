using System.Buffers.Binary;
using System.Text;
using Moldau.Client.Producing;

namespace Moldau.Streams.Tests.Generated;

/// <summary>The input of a seed, in the order in which it is written: two streams and a table.</summary>
internal sealed class GeneratedInput
{
    /// <summary>All times are multiples of this, so that each processor can set its timers to times that no record has.</summary>
    public const long Tick = 64;

    public static readonly string[] Topics = ["a", "b", "rows"];

    // In one, two or three partitions, each gets one of them.
    private static readonly string[] ClosingKeys = ["z0", "z1", "z2", "z3", "z4", "z5"];

    public GeneratedInput(Random random, long startMs, int rounds)
    {
        DisorderMs = random.Next(2) * random.Next(1, 80) * Tick;
        int keys = random.Next(1, 9);
        long nowMs = startMs / Tick * Tick;

        // No record is older than the first row of its partition.
        Events.AddRange(ClosingKeys.Select(key => new Event("rows", key, 1, nowMs)));
        nowMs += DisorderMs;
        for (int left = random.Next(20, 100); left > 0; left--)
        {
            nowMs += Tick * random.Next(1, random.Next(10) == 0 ? 400 : 30);
            long? value = random.Next(12) == 0 ? null : random.Next(1000);
            Events.Add(
                new(
                    Topics[random.Next(Topics.Length)],
                    $"k{random.Next(keys)}",
                    value,
                    nowMs - (random.NextInt64((DisorderMs / Tick) + 1) * Tick)
                )
            );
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

    public List<Event> Events { get; } = [];

    public static ProducerRecord RecordOf(Event input)
    {
        byte[]? value =
            input.Value is not null ? new byte[sizeof(long)]
            : input.Topic == "rows" ? null
            : [1, 2, 3];
        if (input.Value is { } number)
            BinaryPrimitives.WriteInt64BigEndian(value, number);
        return new(input.Topic, Encoding.UTF8.GetBytes(input.Key), value)
        {
            Timestamp = DateTimeOffset.FromUnixTimeMilliseconds(input.TimeMs),
        };
    }

    public Event[] Of(string topic) => [.. Events.Where(each => each.Topic == topic && !Event.Closes(each.Key))];
}
