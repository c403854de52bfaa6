using System.Text.Json;

namespace Moldau.Connect.Sinks.Elasticsearch;

/// <summary>Sends one bulk request at a time. Its documents are durable when the cluster answers, unless an index has an asynchronous translog.</summary>
/// <remarks>
/// The items of a bulk request fail one by one. After a failure of the system, that item and all after it are sent again, also those that
/// have succeeded, so that the last write of each key is its newest value.
/// </remarks>
internal sealed class ElasticsearchSinkTask : SinkTask
{
    private const int PreparedMax = 10_000;
    private const string BulkPath = "/_bulk?filter_path=error,errors,items.*.status,items.*.error.type,items.*.error.reason";

    // All other errors lie with the system, also those with the status 400, such as a closed index or too many shards.
    private static readonly string[] DocumentErrors =
    [
        "mapper_parsing_exception",
        "document_parsing_exception",
        "strict_dynamic_mapping_exception",
        "mapper_exception",
        "x_content_parse_exception",
    ];

    // Most illegal arguments lie with the index: it is a data stream, an alias without a write index, or lacks its pipeline.
    private static readonly string[] IllegalDocuments = ["mapper [", "immense term", "object mapping", "Limit of mapping depth"];

    private readonly HashSet<(string Index, Schema? Schema)> prepared = [];
    private ISinkTaskContext context = null!;
    private ConnectConfig config = null!;
    private Documents documents = null!;
    private SearchClient? client;
    private long skipped,
        outdated;

    public override ValueTask StartAsync(ConnectConfig config, ISinkTaskContext context, CancellationToken cancellation)
    {
        (this.context, this.config, documents, client) = (context, config, new(config), new(config, context));
        return default;
    }

    public override async ValueTask PutAsync(IReadOnlyList<SinkRecord> records, CancellationToken cancellation)
    {
        (int countMax, int bytesMax) = (config.GetInt("batch.size"), config.GetInt("bulk.size.bytes"));
        (List<BulkAction> bulk, long bytes) = ([], 0);
        foreach (SinkRecord record in records)
        {
            if (await ActionOfAsync(record, cancellation) is not { } action)
                continue;
            bulk.Add(action);
            if (bulk.Count < countMax && ((bytes += action.Lines.Length) < bytesMax || bytesMax < 0))
                continue;
            await WriteAsync([.. bulk], cancellation);
            (bulk, bytes) = ([], 0);
        }
        await WriteAsync([.. bulk], cancellation);
    }

    public override ValueTask DisposeAsync()
    {
        client?.Dispose();
        return base.DisposeAsync();
    }

    private async ValueTask<BulkAction?> ActionOfAsync(SinkRecord record, CancellationToken cancellation)
    {
        string onNull = config.GetString("behavior.on.null.values");
        if (record.Value is null && onNull == "fail")
            await context.ReportAsync(
                record,
                new("the record is a tombstone: set behavior.on.null.values to delete or ignore"),
                cancellation
            );
        else if (record.Value is null && (onNull == "ignore" || record.Key is null || documents.IgnoresKey(record)))
            context.SetGauge("skipped_records", ++skipped);
        else
        {
            try
            {
                BulkAction action = documents.ActionOf(record);
                await PrepareIndexAsync(action, cancellation);
                return action;
            }
            catch (DataException fault)
            {
                await RejectAsync(record, fault, config.GetBoolean("drop.invalid.message") ? "drop.invalid.message" : null, cancellation);
            }
        }
        return null;
    }

    private async ValueTask PrepareIndexAsync(BulkAction action, CancellationToken cancellation)
    {
        bool hasMapping =
            !config.GetBoolean("schema.ignore")
            && !config.GetList("topic.schema.ignore").Contains(action.Record.Topic)
            && action.Record.Value is not null;
        Schema? schema = !hasMapping
            ? null
            : action.Record.ValueSchema ?? throw new DataException("the record has no schema for a mapping: set schema.ignore=true");
        if (prepared.Contains((action.Index, schema)))
            return;
        string path = "/" + Uri.EscapeDataString(action.Index);
        SearchAnswer answer = await client!.SendAsync(HttpMethod.Head, path, default, cancellation);
        if (answer.Status == 404)
            answer = await client.SendAsync(HttpMethod.Put, path, default, cancellation);
        if (!answer.IsSuccess && answer.ErrorType != "resource_already_exists_exception")
            throw new RetriableException($"Elasticsearch cannot find or create the index {action.Index}: {answer.Error}");
        answer = schema is null
            ? new(200, default)
            : await client.SendAsync(HttpMethod.Put, path + "/_mapping", documents.MappingOf(schema), cancellation);
        if (answer.Status == 400)
            context.Logger.MappingKept(action.Index, answer.Error);
        else if (!answer.IsSuccess)
            throw new RetriableException($"Elasticsearch cannot set the mapping of the index {action.Index}: {answer.Error}");
        if (prepared.Count >= PreparedMax)
            prepared.Clear();
        prepared.Add((action.Index, schema));
    }

    private async Task WriteAsync(BulkAction[] actions, CancellationToken cancellation)
    {
        for (int retries = 0; actions.Length > 0; )
        {
            SearchAnswer answer = await client!.SendAsync(
                HttpMethod.Post,
                BulkPath,
                actions.SelectMany(static action => action.Lines).ToArray(),
                cancellation
            );
            if (answer.Status == 413)
            {
                await SplitAsync(actions, cancellation);
                return;
            }
            (int done, string? failure) = await SettleAsync(actions, answer, cancellation);
            (actions, retries) = (actions[done..], done > 0 ? 0 : retries + 1);
            if (retries > config.GetInt("max.retries"))
                throw new RetriableException($"Elasticsearch does not take the records of the index {actions[0].Index}: {failure}");
            if (failure is not null)
                await Task.Delay(
                    TimeSpan.FromMilliseconds(Math.Min(10_000, config.GetLong("retry.backoff.ms") * Math.Pow(2, Math.Min(retries, 20)))),
                    context.Time,
                    cancellation
                );
        }
    }

    private async Task SplitAsync(BulkAction[] actions, CancellationToken cancellation)
    {
        if (actions is [var only])
        {
            await RejectAsync(
                only.Record,
                new($"the document has {only.Lines.Length} bytes, more than Elasticsearch takes in a request"),
                null,
                cancellation
            );
            return;
        }
        await WriteAsync(actions[..(actions.Length / 2)], cancellation);
        await WriteAsync(actions[(actions.Length / 2)..], cancellation);
    }

    // Returns the number of actions before the first failure of the system, and that failure.
    private async Task<(int Done, string? Failure)> SettleAsync(BulkAction[] actions, SearchAnswer answer, CancellationToken cancellation)
    {
        if (
            !answer.IsSuccess
            || answer.Member("items") is not { ValueKind: JsonValueKind.Array } items
            || items.GetArrayLength() != actions.Length
        )
            return (0, answer.IsSuccess ? "the answer is not that of a bulk request; check connection.url" : answer.Error);
        (int done, string? failure) = (0, null);
        List<SinkRecord> late = [];
        foreach (JsonElement result in items.EnumerateArray().Select(static item => item.EnumerateObject().First().Value))
        {
            (BulkAction action, SearchAnswer item) = (actions[done], new(result.GetProperty("status").GetInt32(), result));
            if (item.Status == 409 && action.IsVersioned)
                late.Add(action.Record);
            else if (IsFaultOfDocument(item))
                await RejectAsync(
                    action.Record,
                    new($"Elasticsearch refuses the document: {item.Error}"),
                    config.GetString("behavior.on.malformed.documents") == "fail" ? null : "behavior.on.malformed.documents",
                    cancellation
                );
            else if (!item.IsSuccess && item is not { Status: 404, ErrorType: null })
            {
                failure = item.Error;
                break;
            }
            done++;
        }
        if (late.Count > 0)
        {
            context.Logger.VersionsOutdated(late.Count, late[0].Offset, late[0].Origin);
            context.SetGauge("outdated_records", outdated += late.Count);
        }
        return (done, failure);
    }

    private static bool IsFaultOfDocument(SearchAnswer item) =>
        item.Status == 400
        && (
            item.ErrorType == "illegal_argument_exception"
                ? IllegalDocuments.Any(item.Error.Contains)
                : DocumentErrors.Contains(item.ErrorType)
        )
        && !item.Error.Contains("Limit of total fields", StringComparison.Ordinal);

    // A key that allows skipping does not keep a record from the dead letter topic.
    private ValueTask RejectAsync(SinkRecord record, DataException fault, string? allowingKey, CancellationToken cancellation)
    {
        if (
            allowingKey is null
            || "all".Equals(config.Originals.GetValueOrDefault("errors.tolerance")?.Trim(), StringComparison.OrdinalIgnoreCase)
        )
            return context.ReportAsync(record, fault, cancellation);
        context.Logger.RecordSkipped(record.Offset, record.Origin, allowingKey, fault.Message);
        context.SetGauge("skipped_records", ++skipped);
        return default;
    }
}
