using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Clusters;
using Moldau.Client.Producing;
using Moldau.Client.Schemas;
using Moldau.Protocol;
using Moldau.Security;
using Moldau.Tables.Decoding;
using Moldau.Tables.Definitions;
using Moldau.Tables.Upserts;
using Moldau.Tables.Working;

namespace Moldau.Tables;

/// <summary>
/// Defines tables and reads their status, without access to the lake. Thread-safe. Calls throw a <see cref="TableException"/> for a bad
/// definition or name, and a <see cref="KafkaException"/> if the cluster refuses or does not answer. Every change needs Read on the
/// table's topic and on its groups, and Write on <see cref="DefinitionTopic"/>.
/// </summary>
/// <param name="client">The client, which stays the caller's.</param>
/// <param name="registry">The registry, for the columns of a proposal; null for none.</param>
public sealed class TableAdmin(KafkaClient client, SchemaRegistryClient? registry = null)
{
    /// <summary>The compacted topic of the definitions.</summary>
    public const string DefinitionTopic = ServiceTopics.TableDefinitions;

    /// <summary>The compacted topic in which workers publish the status of their tables.</summary>
    public const string StatusTopic = ServiceTopics.TableStatus;

    /// <summary>The group in which workers share the tables.</summary>
    public const string WorkerGroup = "moldau-tables";

    /// <summary>The prefix of the groups of each table and of each of its changes. Such a group has offsets and never members.</summary>
    public const string TableGroupPrefix = "moldau-table-";

    private static readonly TimeSpan SilenceMax = TimeSpan.FromMinutes(2);

    private readonly TableTopics topics = new(client);

    /// <summary>
    /// Gets the principal of the client, such as <c>User:alice</c>, for brokers of Apache Kafka, which do not tell it. It is the owner of new
    /// tables and the author of changes there. Moldau's brokers replace it by the one that they have authenticated.
    /// </summary>
    public string? User { get; init; }

    private long NowMs => client.Scheduler.Time.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>Returns a definition with the formats and schemas that fit the latest records of its topic, and its columns.</summary>
    /// <param name="definition">The definition.</param>
    /// <param name="keepKey">Whether its key format stays. A missing JSON Schema is still proposed.</param>
    /// <param name="keepValue">The same for its value format.</param>
    /// <param name="cancellation">Stops waiting.</param>
    public async Task<TableProposal> ProposeAsync(
        TableDefinition definition,
        bool keepKey = false,
        bool keepValue = false,
        CancellationToken cancellation = default
    )
    {
        TopicSample sample = await TopicSample.TakeAsync(client, await TopicOfAsync(definition, cancellation), cancellation);
        if (sample.Count == 0 && !keepValue)
            throw new TableException(
                TableFailure.Topic,
                $"the topic '{definition.Topic}' has no record to take the format from: produce one, or give the format of its values"
            );
        if (definition.Mode != TableMode.Append && sample is { Count: > 0, HasKeys: false })
            throw new TableException(
                TableFailure.Topic,
                $"the latest records of '{definition.Topic}' have no keys, which a table of the latest rows needs: choose the mode append"
            );
        if (definition.Mode == TableMode.Debezium && sample.HasDocuments)
            throw new TableException(TableFailure.Invalid, EnvelopeTest.DocumentProblem);
        (ColumnFormat keyFormat, string? keySchema) = Choose(
            await sample.ProposeAsync(definition.Mode, isKey: true, [], registry, cancellation),
            keepKey,
            definition.KeyFormat,
            definition.KeySchema
        );
        (ColumnFormat format, string? schema) = Choose(
            await sample.ProposeAsync(
                definition.Mode,
                isKey: false,
                DefinitionCheck.KeyFieldsOf(keyFormat, keySchema),
                registry,
                cancellation
            ),
            keepValue,
            definition.ValueFormat,
            definition.ValueSchema
        );
        TableDefinition proposed = DefinitionCheck.Normalize(
            definition with
            {
                KeyFormat = keyFormat,
                KeySchema = keySchema,
                ValueFormat = format,
                ValueSchema = schema,
            }
        );
        EpochCheck.Check(definition, sample.PayloadsOf(isKey: false));
        RecordDecoder? key = await sample.FindDecoderAsync(proposed, isKey: true, registry, cancellation);
        RecordDecoder? value = await sample.FindDecoderAsync(proposed, isKey: false, registry, cancellation);
        return new TableProposal(proposed, sample.Count, DefinitionCheck.ColumnsOf(proposed, key, value));
    }

    /// <summary>
    /// Defines a table. It needs Read on the topic. Whether the destination is allowed shows in the status, since only workers know. A table
    /// that was written from the same topic to the same destination before is continued.
    /// </summary>
    public Task<TableDescription> CreateAsync(TableDefinition definition, CancellationToken cancellation = default) =>
        CreateAsync(definition, takesOver: false, cancellation);

    /// <summary>Defines a table, and optionally takes its destination from another cluster, whose worker then fails.</summary>
    public async Task<TableDescription> CreateAsync(TableDefinition definition, bool takesOver, CancellationToken cancellation = default)
    {
        definition = DefinitionCheck.Normalize(definition);
        TopicMetadata topic = await TopicOfAsync(definition, cancellation);
        await topics.CreateAsync(cancellation);
        TableLedger ledger = await ReadAsync(cancellation);
        CheckRoom(definition, ledger);
        byte[] id = new byte[6];
        client.Scheduler.FillRandom(id);
        int slot = Enumerable.Range(0, TableTopics.Slots).MinBy(each => ledger.Tables.Values.Count(other => other.Slot == each));
        var table = new StoredTable(definition, Convert.ToHexStringLower(id), 0, slot)
        {
            Change = TableChangeKind.Create,
            TopicId = topic.Id.ToString(),
            AskedMs = NowMs,
            TakesOver = takesOver,
        };
        await RequireWriteAsync(cancellation);
        string? owner = definition.Owner ?? await ChangeProof.FindCallerAsync(client, table, User, cancellation);
        table = table with { Definition = definition with { Owner = owner } };
        await WriteAsync(table, new ReadGrant(client, table, topic.Id), cancellation);
        return Describe(new LedgerEntry(table.Name) { Table = table }, null);
    }

    /// <summary>Throws if a definition is not valid, or another table has its name or its folder. Changes nothing.</summary>
    public async Task CheckAsync(TableDefinition definition, CancellationToken cancellation = default) =>
        CheckRoom(DefinitionCheck.Normalize(definition), await ReadAsync(cancellation));

    /// <summary>Returns all tables, ordered by name. Creates no topic.</summary>
    public async Task<IReadOnlyList<TableDescription>> ListAsync(CancellationToken cancellation = default)
    {
        TableLedger ledger = await ReadAsync(cancellation);
        Dictionary<string, StoredStatus> statuses = await topics.ReadStatusesAsync(ledger.Tables.Values, cancellation);
        return
        [
            .. ledger
                .Tables.Values.OrderBy(static table => table.Name, StringComparer.Ordinal)
                .Select(table => Describe(ledger.Entries[table.Name], statuses.GetValueOrDefault(table.Id))),
        ];
    }

    /// <summary>Returns the latest ignored record of each name, unless an accepted one has followed it. That includes tables that never began.</summary>
    public async Task<IReadOnlyList<IgnoredChange>> ListIgnoredAsync(CancellationToken cancellation = default) =>
        [
            .. (await ReadAsync(cancellation))
                .Entries.Values.Select(static entry => entry.Ignored)
                .OfType<IgnoredChange>()
                .OrderBy(static ignored => ignored.Table, StringComparer.Ordinal),
        ];

    /// <summary>Returns a table.</summary>
    public async Task<TableDescription> DescribeAsync(string name, CancellationToken cancellation = default)
    {
        LedgerEntry entry = await FindEntryAsync(name, cancellation);
        return Describe(entry, (await topics.ReadStatusesAsync([entry.Table!], cancellation)).GetValueOrDefault(entry.Table!.Id));
    }

    /// <summary>Gives a table another owner. On Moldau, naming anybody but the caller needs Alter on the cluster.</summary>
    /// <param name="name">The table.</param>
    /// <param name="owner">The principal, such as <c>User:alice</c> or <c>alice</c>.</param>
    /// <param name="cancellation">Stops waiting.</param>
    public async Task AlterOwnerAsync(string name, string owner, CancellationToken cancellation = default)
    {
        owner = DefinitionCheck.NormalizeOwner(owner);
        StoredTable table = await FindAsync(name, cancellation);
        await ReviseAsync(table with { Definition = table.Definition with { Owner = owner } }, TableChangeKind.Alter, null, cancellation);
    }

    /// <summary>Stops writing a table. A commit that is under way may still arrive.</summary>
    public async Task PauseAsync(string name, CancellationToken cancellation = default)
    {
        StoredTable table = await FindAsync(name, cancellation);
        await ReviseAsync(table with { Definition = table.Definition with { IsPaused = true } }, TableChangeKind.Pause, null, cancellation);
    }

    /// <summary>Continues a paused table, or one whose topic was created again.</summary>
    public Task ResumeAsync(string name, CancellationToken cancellation = default) => ResumeAsync(name, takesOver: false, cancellation);

    /// <summary>Continues a table, and optionally takes its destination from another cluster, whose worker then fails.</summary>
    public async Task ResumeAsync(string name, bool takesOver, CancellationToken cancellation = default)
    {
        StoredTable table = await FindAsync(name, cancellation);
        Uuid topicId = (await TopicOfAsync(table.Definition, cancellation)).Id;
        StoredTable resumed = table with
        {
            Definition = table.Definition with { IsPaused = false },
            TopicId = topicId.ToString(),
            AskedMs = Math.Max(NowMs, table.AskedMs + 1),
            TakesOver = takesOver,
        };
        await ReviseAsync(resumed, TableChangeKind.Resume, new ReadGrant(client, table, topicId), cancellation);
    }

    /// <summary>
    /// Asks the worker to replay the error rows: each that fits by now gets its row once, unless a later record has replaced or deleted that.
    /// The retry is done when <see cref="TableStatus.LastRetry"/> has reached the result.
    /// </summary>
    public async Task<DateTimeOffset> RetryAsync(string name, CancellationToken cancellation = default)
    {
        StoredTable table = await FindAsync(name, cancellation);
        var grant = new ReadGrant(client, table, (await TopicOfAsync(table.Definition, cancellation)).Id);
        if (table.Definition.IsPaused || !await grant.IsGivenAsync(cancellation))
            throw new TableException(TableFailure.Table, $"the table '{name}' is paused, or its topic was created again: resume it first");
        long retryMs = Math.Max(NowMs, table.RetryMs + 1);
        await ReviseAsync(table with { RetryMs = retryMs }, TableChangeKind.Retry, grant, cancellation);
        return DateTimeOffset.FromUnixTimeMilliseconds(retryMs);
    }

    /// <summary>Deletes the definition of a table. Its files stay in the lake, and readers keep reading them.</summary>
    public async Task DeleteAsync(string name, CancellationToken cancellation = default) =>
        await ReviseAsync(await FindAsync(name, cancellation), TableChangeKind.Delete, null, cancellation);

    private static (ColumnFormat, string?) Choose(
        (ColumnFormat Format, string? Schema) found,
        bool keep,
        ColumnFormat format,
        string? schema
    )
    {
        (format, schema) = keep ? (format, schema) : (found.Format, null);
        return (format, schema ?? (format == ColumnFormat.Json ? found.Schema : null));
    }

    private static void CheckRoom(TableDefinition definition, TableLedger ledger)
    {
        Dictionary<string, StoredTable> others = ledger.Tables;
        if (others.ContainsKey(definition.Name))
            throw new TableException(TableFailure.Exists, $"the table '{definition.Name}' exists: delete it, or choose another name");
        if (others.Values.FirstOrDefault(other => Overlap(other.Definition, definition)) is { } near)
            throw new TableException(
                TableFailure.Exists,
                $"the table '{near.Name}' uses {near.Definition.Destination}: choose a folder apart"
            );
        if (others.Count >= TableTopics.TablesMax)
            throw new TableException(TableFailure.Invalid, $"a cluster may have {TableTopics.TablesMax} tables");
        if (!ledger.HasRoomFor(definition.Name))
            throw NoRoom(definition.Name);
    }

    private static TableException NoRoom(string name) =>
        new(
            TableFailure.Invalid,
            $"the topic '{DefinitionTopic}' has no room for the name '{name}': it has records of {TableLedger.EntriesMax} names, including "
                + "deleted tables and ignored records. A name is free when compaction has removed its tombstone"
        );

    private static bool Overlap(TableDefinition one, TableDefinition other)
    {
        string[] ones = [one.Destination + "/", one.ErrorDestination + "/"];
        string[] others = [other.Destination + "/", other.ErrorDestination + "/"];
        return ones.Any(a => others.Any(b => a.StartsWith(b, StringComparison.Ordinal) || b.StartsWith(a, StringComparison.Ordinal)));
    }

    private TableDescription Describe(LedgerEntry entry, StoredStatus? stored)
    {
        StoredTable table = entry.Table!;
        TableStatus status = stored?.Status ?? new TableStatus();
        bool isCurrent = stored?.Revision == table.Revision;
        TimeSpan? silence = client.Scheduler.Time.GetUtcNow() - status.Reported;
        TableState state =
            table.Definition.IsPaused ? TableState.Paused
            : !isCurrent ? TableState.Pending
            : silence > SilenceMax ? TableState.Unattended
            : silence > TableProgress.StallTime && status.State == TableState.Running ? TableState.Stalled
            : status.State;
        TableProblem? problem = isCurrent ? status.Problem : null;
        if (state == TableState.Stalled)
            problem ??= new TableProblem(
                TableFailure.Topic,
                "the worker has stopped reporting: the lag may be higher",
                status.Reported ?? default
            );
        return new TableDescription(table.Definition, status with { State = state, Problem = problem })
        {
            LastChange = entry.LastChange,
            Ignored = entry.Ignored,
            Id = table.Id,
        };
    }

    private async Task<TopicMetadata> TopicOfAsync(TableDefinition definition, CancellationToken cancellation) =>
        await topics.FindAsync(definition.Topic, cancellation)
        ?? throw new TableException(TableFailure.Topic, $"the topic '{definition.Topic}' does not exist");

    private Task<TableLedger> ReadAsync(CancellationToken cancellation) => TableLedger.ReadAsync(client, null, cancellation);

    private async Task<LedgerEntry> FindEntryAsync(string name, CancellationToken cancellation) =>
        (await ReadAsync(cancellation)).Entries.GetValueOrDefault(name) is { Table: not null } entry
            ? entry
            : throw new TableException(TableFailure.NotFound, $"the table '{name}' does not exist");

    private async Task<StoredTable> FindAsync(string name, CancellationToken cancellation) =>
        (await FindEntryAsync(name, cancellation)).Table!;

    // Before the proof, which would otherwise leave an event for a change that cannot be made.
    private async Task RequireWriteAsync(CancellationToken cancellation)
    {
        if (
            (await client.Admin.Acls.TopicOperationsAsync([DefinitionTopic], cancellation)).GetValueOrDefault(DefinitionTopic)
                is { Count: > 0 } allowed
            && !allowed.Contains(AclOperation.Write)
        )
            throw new KafkaException(
                ErrorCode.TopicAuthorizationFailed,
                $"a change of tables needs Write on the topic '{DefinitionTopic}': {ErrorCode.TopicAuthorizationFailed.KafkaName()}"
            );
    }

    private async Task ReviseAsync(StoredTable table, TableChangeKind change, ReadGrant? grant, CancellationToken cancellation)
    {
        await topics.CreateAsync(cancellation);
        await RequireWriteAsync(cancellation);
        await WriteAsync(table with { Change = change, Revision = table.Revision + 1 }, grant, cancellation);
    }

    private async Task WriteAsync(StoredTable table, ReadGrant? grant, CancellationToken cancellation)
    {
        byte[]? value = table.Change == TableChangeKind.Delete ? null : table.ToBytes();
        await (value is null ? ChangeProof.OfDeletion(client, table) : ChangeProof.Of(client, table, value)).GiveAsync(User, cancellation);
        if (grant is not null)
            await grant.GiveAsync(cancellation);
        await using var producer = new Producer(client);
        long offset = (await producer.ProduceAsync(TableTopics.DefinitionRecord(table.Name, value), cancellation)).Offset;
        // Somebody else may have changed the table since it was read.
        TableLedger ledger = await ReadAsync(cancellation);
        if (!ledger.HasRoomFor(table.Name))
            throw NoRoom(table.Name);
        if (ledger.Entries.GetValueOrDefault(table.Name)?.Ignored is { } ignored && ignored.Offset == offset)
            throw new TableException(TableFailure.Table, $"the change of the table '{table.Name}' is ignored: {ignored.Reason}");
    }
}
