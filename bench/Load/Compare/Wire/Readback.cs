using System.Net;
using Moldau.Load.Compare.Brokers;

namespace Moldau.Load.Compare.Wire;

/// <summary>Whether everything acknowledged is there, once, in order and as it was sent.</summary>
internal static class Readback
{
    /// <summary>Compares end offsets, then reads the topic from its beginning and looks at every byte.</summary>
    /// <exception cref="LostRecordsException">Something is missing, doubled or changed.</exception>
    public static async Task RequireAsync(TestTopic topic, PartitionLedger ledger, BatchTemplate sent)
    {
        long[] ends = await topic.EndsAsync();
        ledger.RequireEnds(ends);
        await RequireAsync(topic, ends, ledger.Total, () => new BatchCheck(sent));
    }

    /// <summary>Reads each partition from its leader up to its end, and requires a number of records in all.</summary>
    /// <exception cref="LostRecordsException">The number differs, or a check fails.</exception>
    public static async Task RequireAsync(TestTopic topic, long[] ends, long records, Func<IArrivals> check)
    {
        FetchConnection[] readers =
        [
            .. Enumerable
                .Range(0, topic.Partitions)
                .GroupBy(topic.LeaderOf)
                .Select(led => Reader(topic, [.. led], [.. led.Select(partition => ends[partition])], check())),
        ];
        try
        {
            await ReplayLoop.RunAsync(readers);
        }
        finally
        {
            foreach (FetchConnection reader in readers)
                reader.Dispose();
        }

        long read = readers.Sum(reader => reader.Records);
        if (read != records)
            throw new LostRecordsException($"{records} records were acknowledged and {read} read back");
    }

    /// <summary>Reads partitions from their beginning up to the given offsets.</summary>
    /// <param name="topic">Their topic.</param>
    /// <param name="partitions">The partitions, which have the same leader.</param>
    /// <param name="ends">The offset to end before, for each.</param>
    /// <param name="arrivals">Told of each batch; null: they are only counted.</param>
    /// <param name="other">Who is asked in the broker's place; null: the broker.</param>
    public static FetchConnection Reader(TestTopic topic, int[] partitions, long[] ends, IArrivals? arrivals, IPEndPoint? other = null)
    {
        var sizes = new FetchSizes();
        return new FetchConnection(
            other ?? topic.LeaderOf(partitions[0]),
            new FetchFrame(topic.Id, partitions, sizes),
            sizes,
            partitions,
            new long[partitions.Length],
            ends,
            arrivals
        );
    }
}
