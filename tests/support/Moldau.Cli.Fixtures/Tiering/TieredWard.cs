using System.Text;
using Moldau.Cli.Fixtures.Diagnosing;
using Moldau.Client.Admin;
using Moldau.Client.Producing;
using Moldau.Protocol;
using static Moldau.Cli.Fixtures.Diagnosing.Visit;

namespace Moldau.Cli.Fixtures.Tiering;

/// <summary>
/// Runs a <see cref="Ward"/> with the tiered topic <c>events</c>. Each record fills a segment, which leaves the disk at once.
/// </summary>
internal static class TieredWard
{
    public static readonly TopicPartition Events = new("events", 0);

    public static readonly string[] Hurried =
    [
        "log.initial.task.delay.ms=0",
        "log.retention.check.interval.ms=100",
        "remote.log.manager.task.interval.ms=100",
        "remote.log.manager.task.retry.backoff.max.ms=500",
        "rlmm.config.remote.log.metadata.topic.num.partitions=1",
    ];

    /// <summary>Starts nodes with a store, and creates the topic on node 1.</summary>
    public static async Task<Ward> StartAsync(int nodes = 1, bool isKafka = false, params string[] settings)
    {
        Ward ward = await Ward.StartAsync(nodes, (_, _) => [Ward.WithStore, .. Hurried, .. settings], isKafka);
        await CreateAsync(ward, 1);
        return ward;
    }

    public static Task CreateAsync(Ward ward, params int[] replicas) =>
        ward.CreateAsync(
            "events",
            [replicas],
            ("remote.storage.enable", "true"),
            ("local.retention.bytes", "1"),
            ("internal.segment.bytes", "2800")
        );

    /// <summary>Writes records that are an hour old, with the values <c>record N.</c> and blanks.</summary>
    public static async Task WriteAsync(Ward ward, int first, int count)
    {
        await using var producer = new Producer(ward.Client);
        DateTimeOffset time = TimeProvider.System.GetUtcNow().AddHours(-1);
        foreach (int number in Enumerable.Range(first, count))
        {
            byte[] value = Encoding.UTF8.GetBytes($"record {number}.".PadRight(2000));
            await producer.ProduceAsync(new ProducerRecord("events", value) { Timestamp = time }, Cancellation);
        }
    }

    /// <summary>Writes the first records, and waits until only the last one is on the disk.</summary>
    public static async Task OffloadAsync(Ward ward, int count)
    {
        await WriteAsync(ward, 0, count);
        await UntilAsync(async () => await OffsetAsync(ward, OffsetSpec.EarliestLocal) == count - 1);
    }

    public static async Task<long> OffsetAsync(Ward ward, OffsetSpec spec) =>
        (await ward.Client.Admin.Partitions.ListOffsetsAsync([Events], spec, cancellation: Cancellation))[0].Offset;
}
