using System.Text;
using System.Text.Json.Nodes;
using Microsoft.Extensions.Logging;
using Moldau.Client;
using Moldau.Client.Consuming;
using Moldau.Client.Producing;
using Moldau.DataFiles;
using Moldau.Protocol.Batches;

namespace Moldau.Tables.Definitions;

/// <summary>
/// Represents the tables of a cluster at one moment. Records in the topic of definitions are requests, and compaction keeps the latest one
/// even if it has no proof. Workers therefore store what they have accepted in the status topic, which users do not write. Every reader
/// starts from there, and judges later records itself.
/// </summary>
internal sealed class TableLedger
{
    // Deleted tables keep their entries until compaction has removed their records.
    public const int EntriesMax = 2 * TableTopics.TablesMax;

    private const string KeyPrefix = "table:";

    // Exists once a worker has taken over the records of the first release, and has the time of that.
    private const string BeginKey = "ledger";

    private readonly Dictionary<string, LedgerEntry> stored = [];
    private readonly Dictionary<string, LedgerEntry> entries = [];

    // The latest entry of each name that is not provisional.
    private readonly Dictionary<string, LedgerEntry> settled = [];
    private Dictionary<string, LedgerEntry> remembered = [];
    private long? storedBeginMs;
    private long? beginMs;

    private TableLedger() { }

    public IReadOnlyDictionary<string, LedgerEntry> Entries => entries;

    /// <summary>Gets the tables by their names.</summary>
    public Dictionary<string, StoredTable> Tables =>
        field ??= entries
            .Values.Where(static entry => entry.Table is not null)
            .ToDictionary(static entry => entry.Name, static entry => entry.Table!);

    /// <summary>Gets whether the status topic has lost what the worker remembers.</summary>
    public bool IsRestored { get; private set; }

    /// <summary>Gets the number of records that were not judged, because there is no room for their names.</summary>
    public long Skipped { get; private set; }

    /// <param name="logger">The log of a worker; null for other clients.</param>
    /// <exception cref="KafkaException">A topic cannot be read.</exception>
    public static Task<TableLedger> ReadAsync(KafkaClient client, ILogger? logger, CancellationToken cancellation) =>
        ReadAsync(client, logger, null, cancellation);

    /// <param name="earlier">What the worker has last saved, which replaces lost and outdated entries; null if it has saved nothing.</param>
    /// <exception cref="KafkaException">A topic cannot be read.</exception>
    public static async Task<TableLedger> ReadAsync(
        KafkaClient client,
        ILogger? logger,
        TableLedger? earlier,
        CancellationToken cancellation
    )
    {
        (var ledger, var topics) = (new TableLedger(), new TableTopics(client));
        // First, so that a user without any permission is told this topic.
        await topics.FindAsync(TableAdmin.DefinitionTopic, cancellation);
        await topics.ReadAsync(TableAdmin.StatusTopic, [0], ledger.Load, cancellation);
        foreach (LedgerEntry entry in ledger.stored.Values)
            ledger.Put(entry);
        ledger.beginMs = ledger.storedBeginMs;
        if (earlier is not null)
            ledger.Recall(earlier);
        var judge = new ChangeJudge(client, ledger.beginMs is not null, logger);
        ledger.beginMs ??= client.Scheduler.Time.GetUtcNow().ToUnixTimeMilliseconds();
        HashSet<string> absent = [.. ledger.entries.Keys];
        await topics.ReadAsync(
            TableAdmin.DefinitionTopic,
            [0],
            record => ledger.ApplyAsync(judge, record, absent, cancellation),
            cancellation
        );
        foreach (string name in absent)
            await ledger.ApplyAbsenceAsync(judge, ledger.entries[name], cancellation);
        if (ledger.Skipped > 0 && ledger.Skipped != earlier?.Skipped)
            logger?.DefinitionsSkipped(ledger.Skipped, TableAdmin.DefinitionTopic, EntriesMax);
        return ledger;
    }

    /// <summary>Returns the table whose entry has a key; null for the other keys of the status topic.</summary>
    public static string? NameOf(string key) => key.StartsWith(KeyPrefix, StringComparison.Ordinal) ? key[KeyPrefix.Length..] : null;

    /// <summary>Returns whether records of a name are judged.</summary>
    public bool HasRoomFor(string name) => entries.Count < EntriesMax || entries.ContainsKey(name);

    /// <summary>Stores what was judged. Several workers may do that at once: each record leads all of them to the same entry.</summary>
    /// <exception cref="KafkaException">The status topic cannot be written.</exception>
    public async Task SaveAsync(Producer producer, CancellationToken cancellation)
    {
        List<Task<DeliveryReport>> writes = [];
        foreach (string name in settled.Keys.Union(stored.Keys))
        {
            LedgerEntry? entry = settled.GetValueOrDefault(name);
            if (entry != stored.GetValueOrDefault(name))
                writes.Add((await producer.EnqueueAsync(RecordOf(KeyPrefix + name, entry?.ToBytes()), cancellation)).AsTask());
        }
        await Task.WhenAll(writes).WaitAsync(cancellation);
        if (beginMs != storedBeginMs)
            await producer.ProduceAsync(RecordOf(BeginKey, new JsonObject { ["time"] = beginMs }.ToUtf8()), cancellation);
    }

    private static ProducerRecord RecordOf(string key, NullableBytes value) =>
        new(TableAdmin.StatusTopic, Encoding.UTF8.GetBytes(key), value) { Partition = 0 };

    private ValueTask Load(ConsumedRecord record)
    {
        string key = Encoding.UTF8.GetString(record.Key.Span);
        try
        {
            if (key == BeginKey)
            {
                // A damaged record still means that proofs are needed.
                storedBeginMs ??= 0;
                storedBeginMs = JsonAccess.ParseObject(record.Value.Span).Number("time");
            }
            else if (NameOf(key) is { } name)
            {
                if (record.Value.HasValue)
                    stored[name] = LedgerEntry.Parse(name, record.Value.Span);
                else
                    stored.Remove(name);
            }
        }
        catch (InvalidDataException)
        {
            // The records after the previous entry are judged again.
        }
        return default;
    }

    private void Put(LedgerEntry entry)
    {
        entries[entry.Name] = entry;
        if (!entry.IsProvisional)
            settled[entry.Name] = entry;
    }

    // A worker that starts after a loss begins another ledger, and takes records without proofs. The older ledger therefore wins.
    private void Recall(TableLedger earlier)
    {
        if (storedBeginMs < earlier.beginMs)
            return;
        (remembered, beginMs, IsRestored) = (earlier.settled, earlier.beginMs, storedBeginMs is null);
        bool isOlder = storedBeginMs != beginMs;
        foreach (LedgerEntry entry in remembered.Values)
        {
            LedgerEntry? other = stored.GetValueOrDefault(entry.Name);
            // Workers that begin at the same moment also have different times, but agree on the tables.
            IsRestored |= isOlder && other?.Offset == entry.Offset && other.Table != entry.Table;
            if (isOlder || (other is not null && entry.Follows(other)))
                Put(entry);
        }
    }

    private async ValueTask ApplyAsync(ChangeJudge judge, ConsumedRecord record, HashSet<string> absent, CancellationToken cancellation)
    {
        // One character more than a valid name has.
        string name = Encoding.UTF8.GetString(record.Key.Span[..Math.Min(record.Key.Length, DefinitionCheck.NameLettersMax + 1)]);
        absent.Remove(name);
        // No worker removes an entry whose records are still in the topic, so this one was lost.
        if (!entries.ContainsKey(name) && remembered.GetValueOrDefault(name) is { } lost && lost.Covers(record))
            Put(lost);
        LedgerEntry? entry = entries.GetValueOrDefault(name);
        if (!HasRoomFor(name))
            Skipped++;
        else if (entry is null || !entry.Covers(record))
            Put(await judge.JudgeAsync(entry ?? new LedgerEntry(name), record, cancellation));
        else if (entry.Table is null && entry.Ignored?.Offset == record.Offset)
            Put(await judge.ReconsiderAsync(entry, record, cancellation));
    }

    private async Task ApplyAbsenceAsync(ChangeJudge judge, LedgerEntry entry, CancellationToken cancellation)
    {
        if (entry.Table is not null)
            Put(entry = await judge.JudgeAbsenceAsync(entry, cancellation));
        if (entry.Table is not null)
            return;
        entries.Remove(entry.Name);
        settled.Remove(entry.Name);
    }
}
