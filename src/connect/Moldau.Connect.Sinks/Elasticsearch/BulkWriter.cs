using System.Buffers;
using System.Text.Json;
using Moldau.Protocol;

namespace Moldau.Connect.Sinks.Elasticsearch;

/// <summary>
/// Sends one bulk request at a time. Its documents are durable when the cluster answers, unless an index has an asynchronous translog.
/// </summary>
/// <remarks>
/// The items of a bulk request fail one by one. After a failure of the system, that item and all after it are sent again, also those that
/// have succeeded, so that the last write of each key is its newest value.
/// </remarks>
internal sealed class BulkWriter(SearchClient client, SearchSettings settings, Indexes indexes, Lease lease, ISinkTaskContext context)
{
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

    // What the processors of an ingest pipeline throw for a document. The answer does not say that it comes from a processor.
    private static readonly string[] ProcessorErrors =
    [
        "fail_processor_exception",
        "script_exception",
        "illegal_argument_exception",
        "number_format_exception",
        "date_time_parse_exception",
        "json_parse_exception",
        "parse_exception",
        "class_cast_exception",
        "null_pointer_exception",
    ];

    // The illegal arguments that lie with an index, also if it has a pipeline.
    private static readonly string[] IllegalIndexes =
    [
        "pipeline with id",
        "non-existent pipeline",
        "no write index",
        "op_type of create",
        "data stream",
        "index routing",
        "Limit of total fields",
    ];

    private long outdated;

    /// <exception cref="MismatchException">An index refuses the schema of a record. All earlier records are written.</exception>
    public async Task WriteAsync(BulkAction[] actions, CancellationToken cancellation)
    {
        int retries = 0;
        while (actions.Length > 0)
        {
            await lease.RenewAsync(cancellation);
            SearchAnswer? answer = await client.SendBulkAsync(BulkPath, BodyOf(actions), lease, cancellation);
            // A smaller request also gets through a slow link within its lease.
            if (answer?.Status == 413 || (answer is null && actions.Length > 1))
            {
                await SplitAsync(actions, cancellation);
                return;
            }
            (int done, string? failure) = answer is null
                ? (0, "a commit and the upload of one document take more than 5 s together")
                : await SettleAsync(actions, answer.Value, cancellation);
            actions = actions[done..];
            retries = done > 0 ? 0 : retries + 1;
            if (retries > settings.RetriesMax)
                throw new RetriableException($"Elasticsearch does not take the records of the index {actions[0].Index}: {failure}");
            if (failure is not null)
                await Task.Delay(PauseBefore(retries), context.Time, cancellation);
        }
    }

    private static ReadOnlyMemory<byte> BodyOf(BulkAction[] actions)
    {
        ArrayBufferWriter<byte> body = new(actions.Sum(static action => action.Lines.Length));
        foreach (BulkAction action in actions)
            body.Write(action.Lines);
        return body.WrittenMemory;
    }

    private static bool IsRefusedByMapping(SearchAnswer item)
    {
        if (item.Status != 400 || item.Error.Contains("Limit of total fields", StringComparison.Ordinal))
            return false;
        return item.ErrorType == "illegal_argument_exception"
            ? IllegalDocuments.Any(item.Error.Contains)
            : DocumentErrors.Contains(item.ErrorType);
    }

    private async Task<bool> IsRefusedByPipelineAsync(BulkAction action, SearchAnswer item, CancellationToken cancellation)
    {
        if (item.Status is not (400 or 500) || action.Record.Value is null || !ProcessorErrors.Contains(item.ErrorType))
            return false;
        if (item.ErrorType == "illegal_argument_exception" && IllegalIndexes.Any(item.Error.Contains))
            return false;
        return await indexes.HasPipelineAsync(action.Index, cancellation);
    }

    private TimeSpan PauseBefore(int retries) =>
        TimeSpan.FromMilliseconds(Math.Min(10_000, settings.RetryBackoffMs * Math.Pow(2, Math.Min(retries, 20))));

    private async Task SplitAsync(BulkAction[] actions, CancellationToken cancellation)
    {
        if (actions is [var only])
        {
            DataException fault = new($"the document has {only.Lines.Length} bytes, more than Elasticsearch takes in a request");
            await context.ReportAsync(only.Record, fault, cancellation);
            return;
        }
        await WriteAsync(actions[..(actions.Length / 2)], cancellation);
        await WriteAsync(actions[(actions.Length / 2)..], cancellation);
    }

    // Returns the number of actions before the first failure of the system, and that failure.
    private async Task<(int Done, string? Failure)> SettleAsync(BulkAction[] actions, SearchAnswer answer, CancellationToken cancellation)
    {
        if (!answer.IsSuccess)
            return (0, answer.Error);
        if (answer.Member("items") is not { ValueKind: JsonValueKind.Array } list || list.GetArrayLength() != actions.Length)
            return (0, "the answer is not that of a bulk request; check connection.url");
        SearchAnswer[] items = [.. list.EnumerateArray().Select(SearchAnswer.OfItem)];
        await CheckConflictsAsync(actions, items, cancellation);
        for (int i = 0; i < items.Length; i++)
        {
            SearchAnswer item = items[i];
            bool isDone = item.IsSuccess || item is { Status: 404, ErrorType: null } || (item.Status == 409 && actions[i].IsVersioned);
            if (isDone)
                continue;
            if (!IsRefusedByMapping(item) && !await IsRefusedByPipelineAsync(actions[i], item, cancellation))
                return (i, item.Error);
            await RejectAsync(actions[i], item, cancellation);
        }
        return (items.Length, null);
    }

    private async Task CheckConflictsAsync(BulkAction[] actions, SearchAnswer[] items, CancellationToken cancellation)
    {
        Conflict[] late =
        [
            .. from pair in actions.Zip(items)
            where pair.First.IsVersioned && pair.Second.Status == 409
            select new Conflict(pair.First, pair.Second.ConflictingVersion),
        ];
        if (late.Length == 0)
            return;
        foreach (IGrouping<TopicPartition, Conflict> partition in late.GroupBy(static conflict => conflict.Action.Record.Origin))
            await indexes.CheckConflictAsync(partition.MaxBy(static conflict => conflict.Version)!, cancellation);
        context.Logger.VersionsOutdated(late.Length, late[0].Action.Record.Offset, late[0].Action.Record.Origin);
        outdated += late.Length;
        context.SetGauge("outdated_records", outdated);
    }

    private async Task RejectAsync(BulkAction action, SearchAnswer refusal, CancellationToken cancellation)
    {
        if (IsRefusedByMapping(refusal) && await indexes.FindMismatchAsync(action, refusal, cancellation) is { } mismatch)
            throw new MismatchException(action.Record, mismatch);
        DataException fault = new($"Elasticsearch refuses the document: {refusal.Error}");
        if (!settings.SkipsMalformed)
        {
            await context.ReportAsync(action.Record, fault, cancellation);
            return;
        }
        context.Logger.RecordSkipped(action.Record.Offset, action.Record.Origin, "behavior.on.malformed.documents", fault.Message);
        await context.SkipAsync(action.Record, fault, cancellation);
    }
}
