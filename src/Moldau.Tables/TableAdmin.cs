using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Clusters;
using Moldau.Client.Producing;
using Moldau.Client.Schemas;
using Moldau.Tables.Decoding;
using Moldau.Tables.Definitions;
using Moldau.Tables.Working;

namespace Moldau.Tables;

/// <summary>
/// Defines tables and reads their status, without access to the lake. Thread-safe. Calls throw a <see cref="TableException"/> for a bad
/// definition or name, and a <see cref="KafkaException"/> if the cluster refuses or does not answer.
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

    /// <summary>The prefix of the group that each table has. Such a group has offsets and never members.</summary>
    public const string TableGroupPrefix = "moldau-table-";

    private static readonly TimeSpan SilenceMax = TimeSpan.FromMinutes(2);

    private readonly TableTopics topics = new(client);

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
        (ColumnFormat keyFormat, string? keySchema) = Choose(
            await sample.ProposeAsync(definition.Mode, isKey: true, registry, cancellation),
            keepKey,
            definition.KeyFormat,
            definition.KeySchema
        );
        (ColumnFormat format, string? schema) = Choose(
            await sample.ProposeAsync(definition.Mode, isKey: false, registry, cancellation),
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
        Dictionary<string, StoredTable> others = await topics.ReadDefinitionsAsync(cancellation);
        CheckRoom(definition, others);
        byte[] id = new byte[6];
        client.Scheduler.FillRandom(id);
        int slot = Enumerable.Range(0, TableTopics.Slots).MinBy(each => others.Values.Count(other => other.Slot == each));
        var table = new StoredTable(definition, Convert.ToHexStringLower(id), 0, slot) { AskedMs = NowMs, TakesOver = takesOver };
        await new ReadGrant(client, table, topic.Id).GiveAsync(cancellation);
        await WriteAsync(TableTopics.DefinitionRecord(table.Name, table.ToBytes()), cancellation);
        return Describe(table, null);
    }

    /// <summary>Throws if a definition is not valid, or another table has its name or its folder. Changes nothing.</summary>
    public async Task CheckAsync(TableDefinition definition, CancellationToken cancellation = default) =>
        CheckRoom(DefinitionCheck.Normalize(definition), await topics.ReadDefinitionsAsync(cancellation));

    /// <summary>Returns all tables, ordered by name. Creates no topic.</summary>
    public async Task<IReadOnlyList<TableDescription>> ListAsync(CancellationToken cancellation = default)
    {
        StoredTable[] tables =
        [
            .. (await topics.ReadDefinitionsAsync(cancellation)).Values.OrderBy(static t => t.Name, StringComparer.Ordinal),
        ];
        Dictionary<string, StoredStatus> statuses = await topics.ReadStatusesAsync(tables, cancellation);
        return [.. tables.Select(table => Describe(table, statuses.GetValueOrDefault(table.Id)))];
    }

    /// <summary>Returns a table.</summary>
    public async Task<TableDescription> DescribeAsync(string name, CancellationToken cancellation = default)
    {
        StoredTable table = await FindAsync(name, cancellation);
        return Describe(table, (await topics.ReadStatusesAsync([table], cancellation)).GetValueOrDefault(table.Id));
    }

    /// <summary>Stops writing a table. A commit that is under way may still arrive.</summary>
    public async Task PauseAsync(string name, CancellationToken cancellation = default) =>
        await ReviseAsync(await FindAsync(name, cancellation), isPaused: true, cancellation);

    /// <summary>Continues a paused table, or one whose topic was created again. It needs Read on the topic.</summary>
    public Task ResumeAsync(string name, CancellationToken cancellation = default) => ResumeAsync(name, takesOver: false, cancellation);

    /// <summary>Continues a table, and optionally takes its destination from another cluster, whose worker then fails.</summary>
    public async Task ResumeAsync(string name, bool takesOver, CancellationToken cancellation = default)
    {
        StoredTable table = await FindAsync(name, cancellation);
        await new ReadGrant(client, table, (await TopicOfAsync(table.Definition, cancellation)).Id).GiveAsync(cancellation);
        await ReviseAsync(
            table with
            {
                AskedMs = Math.Max(NowMs, table.AskedMs + 1),
                TakesOver = takesOver,
            },
            isPaused: false,
            cancellation
        );
    }

    /// <summary>
    /// Asks the worker to replay the error rows: each that fits by now gets its row once, unless a later record has replaced or deleted that. It
    /// needs Read on the topic. The retry is done when <see cref="TableStatus.LastRetry"/> has reached the result.
    /// </summary>
    public async Task<DateTimeOffset> RetryAsync(string name, CancellationToken cancellation = default)
    {
        StoredTable table = await FindAsync(name, cancellation);
        var grant = new ReadGrant(client, table, (await TopicOfAsync(table.Definition, cancellation)).Id);
        if (table.Definition.IsPaused || !await grant.IsGivenAsync(cancellation))
            throw new TableException(TableFailure.Table, $"the table '{name}' is paused, or its topic was created again: resume it first");
        await grant.GiveAsync(cancellation);
        long retryMs = Math.Max(NowMs, table.RetryMs + 1);
        await ReviseAsync(table with { RetryMs = retryMs }, isPaused: false, cancellation);
        return DateTimeOffset.FromUnixTimeMilliseconds(retryMs);
    }

    /// <summary>Deletes the definition of a table. Its files stay in the lake, and readers keep reading them.</summary>
    public async Task DeleteAsync(string name, CancellationToken cancellation = default) =>
        await WriteAsync(TableTopics.DefinitionRecord((await FindAsync(name, cancellation)).Name, default), cancellation);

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

    private static void CheckRoom(TableDefinition definition, Dictionary<string, StoredTable> others)
    {
        if (others.ContainsKey(definition.Name))
            throw new TableException(TableFailure.Exists, $"the table '{definition.Name}' exists: delete it, or choose another name");
        if (others.Values.FirstOrDefault(other => Overlap(other.Definition, definition)) is { } near)
            throw new TableException(
                TableFailure.Exists,
                $"the table '{near.Name}' uses {near.Definition.Destination}: choose a folder apart"
            );
        if (others.Count >= TableTopics.TablesMax)
            throw new TableException(TableFailure.Invalid, $"a cluster may have {TableTopics.TablesMax} tables");
    }

    private static bool Overlap(TableDefinition one, TableDefinition other)
    {
        string[] ones = [one.Destination + "/", one.ErrorDestination + "/"];
        string[] others = [other.Destination + "/", other.ErrorDestination + "/"];
        return ones.Any(a => others.Any(b => a.StartsWith(b, StringComparison.Ordinal) || b.StartsWith(a, StringComparison.Ordinal)));
    }

    private TableDescription Describe(StoredTable table, StoredStatus? stored)
    {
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
        return new TableDescription(table.Definition, status with { State = state, Problem = problem });
    }

    private async Task<TopicMetadata> TopicOfAsync(TableDefinition definition, CancellationToken cancellation) =>
        await topics.FindAsync(definition.Topic, cancellation)
        ?? throw new TableException(TableFailure.Topic, $"the topic '{definition.Topic}' does not exist");

    private async Task<StoredTable> FindAsync(string name, CancellationToken cancellation) =>
        (await topics.ReadDefinitionsAsync(cancellation)).GetValueOrDefault(name)
        ?? throw new TableException(TableFailure.NotFound, $"the table '{name}' does not exist");

    private Task ReviseAsync(StoredTable table, bool isPaused, CancellationToken cancellation)
    {
        StoredTable revised = table with { Definition = table.Definition with { IsPaused = isPaused }, Revision = table.Revision + 1 };
        return WriteAsync(TableTopics.DefinitionRecord(table.Name, revised.ToBytes()), cancellation);
    }

    private async Task WriteAsync(ProducerRecord record, CancellationToken cancellation)
    {
        await using var producer = new Producer(client);
        await producer.ProduceAsync(record, cancellation);
    }
}
