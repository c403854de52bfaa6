using System.Buffers.Binary;
using Moldau.Client.Consuming;
using Moldau.Client.Producing;
using Moldau.Protocol.Batches;
using Moldau.Streams.Contract;
using Moldau.Streams.Formats;

namespace Moldau.Streams.Stores;

/// <summary>A store of the topology.</summary>
/// <param name="name">The name.</param>
/// <param name="topic">The changelog, or the topic of a global table.</param>
/// <param name="entries">How its entries are kept.</param>
/// <param name="shape">What the entries mean. A topology with another shape under the same name would misread them.</param>
internal sealed class StoreDefinition(string name, string topic, StoreLayout entries, string shape) : StoreDescription
{
    /// <summary>
    /// The header by which a changelog tells that windows before a time have expired. Expired windows get no tombstones, and standbys have no
    /// clock of their own.
    /// </summary>
    public static readonly byte[] ExpiredHeader = "moldau.expired"u8.ToArray();

    /// <summary>The header with the time of an entry, if the timestamp of its record is a later one.</summary>
    private static readonly byte[] TimeHeader = "moldau.time"u8.ToArray();

    public override string Name => name;

    public override string Topic => topic;

    public StoreLayout Entries => entries;

    public string Shape => shape;

    public bool IsGlobal { get; init; }

    /// <summary>Gets or sets the typed queries; null for the stores of joins and timers.</summary>
    public object? Query { get; set; }

    /// <summary>Gets or sets its serializers; null if its operator has a format of its own.</summary>
    public IStoreTypes? Types { get; set; }

    public override bool RewritesKeys => IsGlobal && Types!.RewritesKeys;

    public override string Layout => RewritesKeys ? $"{entries}/own-keys" : entries.ToString();

    public override StoreKind Kind =>
        entries switch
        {
            WindowLayout { IsSession: true } => StoreKind.Session,
            WindowLayout => StoreKind.Window,
            _ => StoreKind.KeyValue,
        };

    public override IReadOnlyDictionary<string, string> TopicConfigs
    {
        get
        {
            Dictionary<string, string> configs = [];
            if (IsGlobal)
                return configs;
            configs["message.timestamp.type"] = "CreateTime";
            configs["cleanup.policy"] = entries is WindowLayout ? "compact,delete" : "compact";

            // Brokers would delete open windows while the application is stopped. It purges the changelog itself, by event time.
            if (entries is WindowLayout)
                configs["retention.ms"] = "-1";
            return configs;
        }
    }

    public override long? RetentionMs => (entries as WindowLayout)?.RetentionMs;

    public override ProducerRecord ProtectFromRetention(in ProducerRecord record, long nowMs)
    {
        if (entries is not WindowLayout)
            return record;
        long timeMs = record.Timestamp!.Value.ToUnixTimeMilliseconds();
        if (nowMs - timeMs < AdditionalRetentionMs / 2)
            return record;
        RecordHeader[] headers = [.. record.Headers.Span, new(TimeHeader, new ByteWriter().Int64(timeMs).Memory)];
        return record with { Timestamp = EpochTime.ToTime(nowMs), Headers = headers };
    }

    public override long? WindowTimeOf(ReadOnlySpan<byte> key) =>
        entries is WindowLayout windows && key.Length >= windows.TailBytes ? windows.TimeOf(key) : null;

    public override async ValueTask<ConsumedRecord> WithOwnKeyAsync(ConsumedRecord record, CancellationToken cancellation)
    {
        if (!RewritesKeys || !record.Key.HasValue)
            return record;
        ReadOnlyMemory<byte> own = await Types!.RewriteAsync(record.Key.Memory, new(record.Headers), cancellation);
        return own.Span.SequenceEqual(record.Key.Span)
            ? record
            : new(
                record.Partition,
                record.Offset,
                own,
                record.Value,
                default,
                record.TimestampMs < 0 ? null : EpochTime.ToTime(record.TimestampMs)
            );
    }

    public override async ValueTask<bool> HasOtherKeysAsync(IOrderedReader store, CancellationToken cancellation)
    {
        // More than one, because a key that cannot be read stays as it is.
        foreach (StoredEntry entry in RewritesKeys ? KeyValueLayout.ReadPage(store, [], [], KeyValueLayout.PageEntries) : [])
        {
            if (!(await Types!.RewriteAsync(entry.Key, default, cancellation)).Span.SequenceEqual(entry.Key.Span))
                return true;
        }

        return false;
    }

    public override void Restore(IOrderedStore store, in ConsumedRecord record)
    {
        if (!record.Key.HasValue)
            return;
        if (IsGlobal)
        {
            GlobalRows.Apply(store, record.Key.Span, record);
            return;
        }

        long timeMs = record.TimestampMs;
        if (entries is WindowLayout windows)
        {
            foreach (RecordHeader header in record.Headers)
            {
                if (!BinaryPrimitives.TryReadInt64BigEndian(header.Value.Span, out long valueMs))
                    continue;
                if (header.Key.Span.SequenceEqual(ExpiredHeader))
                    windows.Expire(store, valueMs);
                else if (header.Key.Span.SequenceEqual(TimeHeader))
                    timeMs = valueMs;
            }
        }

        entries.Apply(store, record.Key.Span, record.Value, timeMs);
    }

    public override void Settle(IOrderedStore store)
    {
        if (IsGlobal)
            GlobalRows.DropNotes(store);
    }

    public override IKeyValueQuery<TKey, TValue> QueryKeyValues<TKey, TValue>() =>
        Query as IKeyValueQuery<TKey, TValue> ?? throw Mismatch($"{typeof(TValue)} by {typeof(TKey)}");

    public override IWindowQuery<TKey, TValue> QueryWindows<TKey, TValue>() =>
        Query as IWindowQuery<TKey, TValue> ?? throw Mismatch($"windows of {typeof(TValue)} by {typeof(TKey)}");

    private InvalidOperationException Mismatch(string wanted) =>
        new(Query is null ? $"the store '{name}' ({shape}) cannot be queried" : $"the store '{name}' has {Query}, not {wanted}");
}
