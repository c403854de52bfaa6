using System.Text;
using Microsoft.Extensions.Logging;
using Moldau.Client;
using Moldau.Client.Consuming;
using Moldau.Client.Producing;
using Moldau.Protocol.Batches;

namespace Moldau.Tables.Definitions;

/// <summary>
/// Represents the tables of a cluster at one moment. Records in the topic of definitions are requests, and compaction keeps the latest one
/// even if it has no proof. Workers therefore store what they have accepted in the status topic, which users do not write. Every reader
/// starts from there, and judges later records itself.
/// </summary>
internal sealed class TableLedger
{
    private const string KeyPrefix = "table:";

    // Exists once a worker has taken over the records of the first release.
    private const string BegunKey = "ledger";

    // Deleted tables keep their entries until compaction has removed their records.
    private const int EntriesMax = 2 * TableTopics.TablesMax;

    private readonly Dictionary<string, LedgerEntry> stored = [];
    private Dictionary<string, LedgerEntry> entries = [];
    private bool hasBegun;

    private TableLedger() { }

    public IReadOnlyDictionary<string, LedgerEntry> Entries => entries;

    /// <summary>Gets the tables by their names.</summary>
    public Dictionary<string, StoredTable> Tables =>
        field ??= entries
            .Values.Where(static entry => entry.Table is not null)
            .ToDictionary(static entry => entry.Name, static entry => entry.Table!);

    /// <param name="logger">The log of a worker; null for other clients.</param>
    /// <exception cref="KafkaException">A topic cannot be read.</exception>
    public static async Task<TableLedger> ReadAsync(KafkaClient client, ILogger? logger, CancellationToken cancellation)
    {
        (var ledger, var topics) = (new TableLedger(), new TableTopics(client));
        // First, so that a user without any permission is told this topic.
        await topics.FindAsync(TableAdmin.DefinitionTopic, cancellation);
        await topics.ReadAsync(TableAdmin.StatusTopic, [0], ledger.Load, cancellation);
        ledger.entries = new(ledger.stored);
        var judge = new ChangeJudge(client, ledger.hasBegun, logger);
        HashSet<string> absent = [.. ledger.stored.Keys];
        await topics.ReadAsync(
            TableAdmin.DefinitionTopic,
            [0],
            record => ledger.ApplyAsync(judge, record, absent, cancellation),
            cancellation
        );
        foreach (string name in absent)
        {
            if (ledger.stored[name].Table is not null)
                ledger.entries[name] = await judge.JudgeAbsenceAsync(ledger.stored[name], cancellation);
            if (ledger.entries[name].Table is null)
                ledger.entries.Remove(name);
        }
        return ledger;
    }

    /// <summary>Stores what was judged. Several workers may do that at once: each record leads all of them to the same entry.</summary>
    /// <exception cref="KafkaException">The status topic cannot be written.</exception>
    public async Task SaveAsync(Producer producer, CancellationToken cancellation)
    {
        List<Task<DeliveryReport>> writes = [];
        foreach (string name in entries.Keys.Union(stored.Keys))
        {
            LedgerEntry? entry = entries.GetValueOrDefault(name);
            if (entry != stored.GetValueOrDefault(name) && entry?.IsProvisional != true)
                writes.Add((await producer.EnqueueAsync(RecordOf(KeyPrefix + name, entry?.ToBytes()), cancellation)).AsTask());
        }
        await Task.WhenAll(writes).WaitAsync(cancellation);
        if (!hasBegun)
            await producer.ProduceAsync(RecordOf(BegunKey, "{}"u8.ToArray()), cancellation);
    }

    private static ProducerRecord RecordOf(string key, NullableBytes value) =>
        new(TableAdmin.StatusTopic, Encoding.UTF8.GetBytes(key), value) { Partition = 0 };

    private ValueTask Load(ConsumedRecord record)
    {
        string key = Encoding.UTF8.GetString(record.Key.Span);
        hasBegun |= key == BegunKey;
        if (!key.StartsWith(KeyPrefix, StringComparison.Ordinal))
            return default;
        string name = key[KeyPrefix.Length..];
        try
        {
            if (record.Value.HasValue)
                stored[name] = LedgerEntry.Parse(name, record.Value.Span);
            else
                stored.Remove(name);
        }
        catch (InvalidDataException)
        {
            // The records after the previous entry are judged again.
        }
        return default;
    }

    private async ValueTask ApplyAsync(ChangeJudge judge, ConsumedRecord record, HashSet<string> absent, CancellationToken cancellation)
    {
        // One character more than a valid name has.
        string name = Encoding.UTF8.GetString(record.Key.Span[..Math.Min(record.Key.Length, DefinitionCheck.NameLettersMax + 1)]);
        absent.Remove(name);
        if (entries.TryGetValue(name, out LedgerEntry? entry) ? !entry.Covers(record) : entries.Count < EntriesMax)
            entries[name] = await judge.JudgeAsync(entry ?? new LedgerEntry(name), record, cancellation);
    }
}
