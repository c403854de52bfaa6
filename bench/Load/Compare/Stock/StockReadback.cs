using Moldau.Load.Compare.Brokers;
using Moldau.Load.Compare.Wire;

namespace Moldau.Load.Compare.Stock;

/// <summary>Looks whether a topic holds what stock clients were told is there.</summary>
internal static class StockReadback
{
    /// <summary>
    /// Batches are as the client made them: their checksums and offsets must hold, and no record may be missing or doubled.
    /// </summary>
    /// <exception cref="LostRecordsException">One is.</exception>
    public static async Task RequireAllAsync(TestTopic topic, long records)
    {
        long[] ends = await topic.EndsAsync();
        if (ends.Sum() != records)
            throw new LostRecordsException($"{records} records were acknowledged and partitions end at {ends.Sum()} in all");
        await Readback.RequireAsync(topic, ends, records, static () => new ChecksumCheck());
    }
}
