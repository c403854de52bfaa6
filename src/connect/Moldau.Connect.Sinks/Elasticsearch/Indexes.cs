using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Moldau.Protocol;

namespace Moldau.Connect.Sinks.Elasticsearch;

/// <summary>Represents an action that an index has refused, because its document has this version.</summary>
internal sealed record Conflict(BulkAction Action, long Version);

/// <summary>
/// Creates indexes, adds the fields of new schemas to their mappings, and checks that offsets still mean what they did there.
/// </summary>
/// <remarks>
/// Offsets are the versions or the ids of documents. The group's commit records the topic's partitions, but is deleted with the topic. So
/// each index also records, in the <c>_meta</c> of its mapping, the id and the partitions of the topics that fill it.
/// </remarks>
internal sealed class Indexes(SearchClient client, SearchSettings settings, Mappings mappings, ISinkTaskContext context)
{
    private const int PreparedMax = 10_000;
    private const string MetaPrefix = "moldau.topic.";

    private readonly Dictionary<(string Index, string Topic, Schema? Schema), MappedField?> prepared = [];

    /// <summary>Forgets what was checked. A topic may have gained partitions since.</summary>
    public void Forget() => prepared.Clear();

    /// <summary>Makes an index ready for a record, and returns the mapping that it had; null if the record needs none.</summary>
    /// <exception cref="MismatchException">The record has no schema for the mapping.</exception>
    /// <exception cref="RetriableException">The index fails, or its documents come from other offsets.</exception>
    public async ValueTask<MappedField?> PrepareAsync(BulkAction action, CancellationToken cancellation)
    {
        SinkRecord record = action.Record;
        bool needsMapping = record.Value is not null && !settings.IgnoresSchema(record.Topic);
        if (needsMapping && record.ValueSchema is null)
            throw new MismatchException(record, "it has no schema for a mapping: set schema.ignore=true");
        Schema? schema = record.Value is null ? null : record.ValueSchema;
        (string, string, Schema?) key = (action.Index, record.Origin.Topic, schema);
        if (prepared.TryGetValue(key, out MappedField? mapping))
            return mapping;
        await CreateAsync(action.Index, cancellation);
        bool usesOffsets = action.IsVersioned || settings.IgnoresKey(record.Topic);
        JsonNode? present = usesOffsets || schema is not null ? await ReadMappingAsync(action.Index, cancellation) : null;
        if (usesOffsets)
            await CheckTopicAsync(action, present?["_meta"] as JsonObject ?? [], cancellation);
        if (needsMapping && Mappings.Missing(mappings.Of(schema!), present) is { } missing)
            await AddFieldsAsync(action.Index, missing, cancellation);
        if (prepared.Count >= PreparedMax)
            prepared.Clear();
        mapping = present is null ? null : new(present);
        prepared[key] = mapping;
        return mapping;
    }

    /// <summary>
    /// Checks that an index has refused a record for a later one of its partition, and not for an offset of another log.
    /// </summary>
    /// <exception cref="RetriableException">The topic has gained partitions, or the partition has no record with that offset.</exception>
    public async Task CheckConflictAsync(Conflict conflict, CancellationToken cancellation)
    {
        TopicPartition origin = conflict.Action.Record.Origin;
        SinkTopic now = await context.DescribeTopicAsync(origin.Topic, cancellation);
        CheckPartitions(conflict.Action, context.AssignmentOf(origin).FirstPartitions, now.Partitions);
        if (conflict.Version < await context.FindEndOffsetAsync(origin, cancellation))
            return;
        throw new RetriableException(
            $"the index {conflict.Action.Index} refuses offset {conflict.Action.Record.Offset} of {origin}, because the document has the "
                + $"version {conflict.Version}, which is beyond the end of that partition. The topic has lost records, as after a restore "
                + "from a backup, or the key was written from another partition. Set write.method=upsert, which needs no versions, or "
                + "write to a new index"
        );
    }

    /// <summary>
    /// Returns why an index refuses documents of a record's schema, or null if its refusal is about this record's values.
    /// </summary>
    public async Task<string?> FindMismatchAsync(BulkAction action, SearchAnswer refusal, CancellationToken cancellation)
    {
        if (action.Record.ValueSchema is not { Type: DataType.Struct } schema)
            return null;
        if (refusal.ErrorType == "strict_dynamic_mapping_exception")
            return $"the index {action.Index} lacks one of its fields ({refusal.Error}): add the field to the mapping";
        JsonNode? present = await ReadMappingAsync(action.Index, cancellation);
        foreach ((string path, string wanted, string type) in Mappings.Narrower(mappings.Of(schema), present))
        {
            if (refusal.Error.Contains($"[{path}]", StringComparison.Ordinal))
            {
                return $"the field '{path}' needs the type {wanted}, but has the type {type} in the index "
                    + $"{action.Index}. Reindex into an index "
                    + "with that type, or rename the field with the transformation ReplaceField";
            }
        }
        return null;
    }

    /// <summary>Returns whether the documents of an index pass an ingest pipeline.</summary>
    public async Task<bool> HasPipelineAsync(string index, CancellationToken cancellation)
    {
        string path = PathOf(index) + "/_settings/index.default_pipeline,index.final_pipeline?flat_settings=true";
        SearchAnswer answer = await client.SendAsync(HttpMethod.Get, path, default, cancellation);
        return answer.IsSuccess
            && IndexesIn(answer)
                .SelectMany(static each => each.Value?["settings"] as JsonObject ?? [])
                .Any(static each => $"{each.Value}" != "_none");
    }

    private static JsonObject IndexesIn(SearchAnswer answer) =>
        answer.Body.ValueKind == JsonValueKind.Object ? JsonObject.Create(answer.Body)! : [];

    private static string PathOf(string index) => "/" + Uri.EscapeDataString(index);

    private static void CheckPartitions(BulkAction action, int before, int now)
    {
        if (before == now)
            return;
        throw new RetriableException(
            $"the topic {action.Record.Origin.Topic} had {before} partitions and now has {now}, so keys have moved, "
                + "and their offsets can no "
                + $"longer be their versions in the index {action.Index}. Set write.method=upsert, which needs no versions"
        );
    }

    private async Task CheckTopicAsync(BulkAction action, JsonObject meta, CancellationToken cancellation)
    {
        string topic = action.Record.Origin.Topic;
        SinkAssignment assignment = context.AssignmentOf(action.Record.Origin);
        string id = assignment.Topic.Id.ToString();
        JsonObject? recorded = meta[MetaPrefix + topic] as JsonObject;
        if (recorded is not null && $"{recorded["id"]}" != id)
        {
            throw new RetriableException(
                $"the index {action.Index} was filled from another topic named {topic}: it was created again, or "
                    + "is in another cluster. Its "
                    + $"offsets are the {(action.IsVersioned ? "versions" : "ids")} of the documents there. Write to a new index with the "
                    + $"transformation RegexRouter, or delete this one. If the topic is a mirror, remove {MetaPrefix + topic} "
                    + "from the _meta of its mapping"
            );
        }
        if (action.IsVersioned)
        {
            CheckPartitions(action, assignment.FirstPartitions, assignment.Topic.Partitions);
            CheckPartitions(action, (int?)recorded?["partitions"] ?? assignment.Topic.Partitions, assignment.Topic.Partitions);
        }
        if (recorded is not null)
            return;
        // The request replaces all of _meta.
        var changed = (JsonObject)meta.DeepClone();
        changed[MetaPrefix + topic] = new JsonObject { ["id"] = id, ["partitions"] = assignment.Topic.Partitions };
        JsonObject body = new() { ["_meta"] = changed };
        SearchAnswer answer = await PutMappingAsync(action.Index, body, cancellation);
        if (!answer.IsSuccess)
        {
            throw new RetriableException(
                $"Elasticsearch does not record the topic in the index {action.Index}: {answer.Error}. Allow the user to "
                    + "change mappings, or have "
                    + $"an administrator send: PUT {PathOf(action.Index)}/_mapping {body.ToJsonString()}"
            );
        }
    }

    private async Task AddFieldsAsync(string index, JsonObject fields, CancellationToken cancellation)
    {
        SearchAnswer answer = await PutMappingAsync(index, fields, cancellation);
        if (answer.Status == 400)
            context.Logger.MappingKept(index, answer.Error);
        else if (!answer.IsSuccess)
            throw new RetriableException($"Elasticsearch cannot set the mapping of the index {index}: {answer.Error}");
    }

    private async Task CreateAsync(string index, CancellationToken cancellation)
    {
        SearchAnswer answer = await client.SendAsync(HttpMethod.Head, PathOf(index), default, cancellation);
        if (answer.Status == 404)
            answer = await client.SendAsync(HttpMethod.Put, PathOf(index), default, cancellation);
        if (!answer.IsSuccess && answer.ErrorType != "resource_already_exists_exception")
            throw new RetriableException($"Elasticsearch cannot find or create the index {index}: {answer.Error}");
    }

    // An alias may have several indexes. After a rollover, the one that is written has the last name.
    private async Task<JsonNode?> ReadMappingAsync(string index, CancellationToken cancellation)
    {
        SearchAnswer answer = await client.SendAsync(HttpMethod.Get, PathOf(index) + "/_mapping", default, cancellation);
        if (!answer.IsSuccess)
            throw new RetriableException($"Elasticsearch does not show the mapping of the index {index}: {answer.Error}");
        return IndexesIn(answer).OrderBy(static each => each.Key, StringComparer.Ordinal).LastOrDefault().Value?["mappings"];
    }

    private Task<SearchAnswer> PutMappingAsync(string index, JsonObject body, CancellationToken cancellation) =>
        client.SendAsync(
            HttpMethod.Put,
            PathOf(index) + "/_mapping?write_index_only=true",
            Encoding.UTF8.GetBytes(body.ToJsonString()),
            cancellation
        );
}
