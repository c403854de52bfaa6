using System.Buffers.Binary;
using System.Globalization;
using System.IO.Hashing;
using System.Text;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Consuming;
using Moldau.Client.Producing;
using Moldau.Protocol;
using Moldau.Protocol.Batches;

namespace Moldau.Operations.DeadLetters;

/// <summary>
/// Represents which dead letters of a topic were sent back. Each has a receipt in a compacted topic beside it: its position as the key, and
/// its checksum as the value. Committed offsets would not do, because filters leave gaps, and offsets expire.
/// </summary>
/// <remarks>
/// The checksum tells a dead letter from a later one at the same position, after its topic was created again or truncated. Unlike the id
/// of the topic, it also holds for a mirror and a restore.
/// </remarks>
internal sealed class RedriveReceipts(string topic)
{
    private readonly Dictionary<(int Partition, long Offset), (ulong Checksum, long SentAtMs)> receipts = [];

    /// <summary>Gets the topic of the receipts.</summary>
    public string Topic { get; } = DeadLetterSetup.ReceiptsOf(topic);

    /// <summary>Returns the receipts of a dead letter topic, without those of a transaction that is still open.</summary>
    /// <exception cref="KafkaException">They cannot be read.</exception>
    public static async Task<RedriveReceipts> ReadAsync(IClusterAccess cluster, string topic)
    {
        var receipts = new RedriveReceipts(topic);
        if (await TopicExtent.FindAsync(cluster, receipts.Topic) is { } extent)
            await receipts.AddAsync(extent);
        return receipts;
    }

    /// <summary>Returns when one dead letter was sent back, as <see cref="SentAtMs"/> does. Keeps no other receipts in memory.</summary>
    /// <exception cref="KafkaException">The receipts cannot be read.</exception>
    public static async Task<long?> FindAsync(IClusterAccess cluster, ConsumedRecord letter)
    {
        var receipts = new RedriveReceipts(letter.Partition.Topic);
        if (await TopicExtent.FindAsync(cluster, receipts.Topic) is not { } extent)
            return null;
        NullableBytes key = receipts.For(letter).Key;
        await foreach (ConsumedRecord record in extent.ReadAsync())
        {
            if (record.Key == key)
                receipts.TryAdd(record);
        }

        return receipts.SentAtMs(letter);
    }

    /// <summary>Reads receipts.</summary>
    /// <exception cref="KafkaException">They cannot be read, or a record is no receipt.</exception>
    public async Task AddAsync(TopicExtent extent)
    {
        await foreach (ConsumedRecord record in extent.ReadAsync())
        {
            // A receipt that cannot be read must not count as none.
            if (!TryAdd(record))
                throw new KafkaException(
                    ErrorCode.InvalidRecord,
                    $"offset {record.Offset} of {record.Partition} is no receipt of a redrive. That topic must have no other records"
                );
        }
    }

    /// <summary>Returns when a dead letter was sent back, in milliseconds since 1970; null if it was not.</summary>
    public long? SentAtMs(in ConsumedRecord letter) =>
        receipts.TryGetValue((letter.Partition.Partition, letter.Offset), out var receipt) && receipt.Checksum == ChecksumOf(letter)
            ? receipt.SentAtMs
            : null;

    /// <summary>Returns the receipt for a dead letter.</summary>
    public ProducerRecord For(in ConsumedRecord letter)
    {
        string checksum = ChecksumOf(letter).ToString("x16", CultureInfo.InvariantCulture);
        return Record(letter.Partition.Partition, letter.Offset, Encoding.ASCII.GetBytes(checksum));
    }

    /// <summary>Returns tombstones for the receipts of dead letters that retention has removed.</summary>
    public IEnumerable<ProducerRecord> Expired(IReadOnlyDictionary<TopicPartition, long> starts) =>
        from place in receipts.Keys
        where place.Offset < starts.GetValueOrDefault(new TopicPartition(topic, place.Partition))
        select Record(place.Partition, place.Offset, NullableBytes.Null);

    private static ulong ChecksumOf(in ConsumedRecord letter)
    {
        var hash = new XxHash64();
        Span<byte> timestamp = stackalloc byte[sizeof(long)];
        BinaryPrimitives.WriteInt64BigEndian(timestamp, letter.TimestampMs);
        hash.Append(timestamp);
        hash.Append(letter.Key.Span);
        hash.Append(letter.Value.Span);
        foreach (RecordHeader header in letter.Headers)
        {
            hash.Append(header.Key.Span);
            hash.Append(header.Value.Span);
        }

        return hash.GetCurrentHashAsUInt64();
    }

    private ProducerRecord Record(int partition, long offset, NullableBytes value) =>
        new(Topic, Encoding.ASCII.GetBytes(FormattableString.Invariant($"{partition}:{offset}")), value) { Partition = 0 };

    private bool TryAdd(in ConsumedRecord record)
    {
        ReadOnlySpan<byte> key = record.Key.Span;
        int colon = key.IndexOf((byte)':');
        if (
            colon < 0
            || !int.TryParse(key[..colon], NumberStyles.None, CultureInfo.InvariantCulture, out int partition)
            || !long.TryParse(key[(colon + 1)..], NumberStyles.None, CultureInfo.InvariantCulture, out long offset)
        )
            return false;
        if (!record.Value.HasValue)
            receipts.Remove((partition, offset));
        else if (ulong.TryParse(record.Value.Span, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out ulong checksum))
            receipts[(partition, offset)] = (checksum, record.TimestampMs);
        else
            return false;
        return true;
    }
}
