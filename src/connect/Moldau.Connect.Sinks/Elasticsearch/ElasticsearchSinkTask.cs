using Moldau.Protocol;

namespace Moldau.Connect.Sinks.Elasticsearch;

/// <summary>Collects records into bulk requests. They are durable when <see cref="PutAsync"/> returns.</summary>
internal sealed class ElasticsearchSinkTask : SinkTask
{
    private ISinkTaskContext context = null!;
    private SearchSettings settings = null!;
    private Documents documents = null!;
    private Indexes indexes = null!;
    private Lease lease = null!;
    private BulkWriter writer = null!;
    private SearchClient? client;
    private long ignored;

    public override ValueTask StartAsync(ConnectConfig config, ISinkTaskContext context, CancellationToken cancellation)
    {
        this.context = context;
        settings = new(config);
        Mappings mappings = new(settings);
        documents = new(settings, mappings);
        client = new(settings.Connection, context);
        indexes = new(client, settings, mappings, context);
        lease = new(context);
        writer = new(client, settings, indexes, lease, context);
        return default;
    }

    public override ValueTask OpenAsync(IReadOnlyCollection<TopicPartition> partitions, CancellationToken cancellation)
    {
        indexes.Forget();
        return default;
    }

    public override async ValueTask PutAsync(IReadOnlyList<SinkRecord> records, CancellationToken cancellation)
    {
        lease.Cover(records);
        List<BulkAction> bulk = [];
        long bytes = 0;
        foreach (SinkRecord record in records)
        {
            if (await ActionOfAsync(record, bulk, cancellation) is not { } action)
                continue;
            bulk.Add(action);
            bytes += action.Lines.Length;
            if (bulk.Count < settings.BulkRecordsMax && bytes < settings.BulkBytesMax)
                continue;
            await writer.WriteAsync([.. bulk], cancellation);
            bulk.Clear();
            bytes = 0;
        }
        await writer.WriteAsync([.. bulk], cancellation);
    }

    public override ValueTask DisposeAsync()
    {
        client?.Dispose();
        return base.DisposeAsync();
    }

    private async ValueTask<BulkAction?> ActionOfAsync(SinkRecord record, List<BulkAction> earlier, CancellationToken cancellation)
    {
        if (record.Value is null && !await DeletesAsync(record, cancellation))
            return null;
        try
        {
            BulkAction action = documents.ActionOf(record);
            MappedField? mapping = await indexes.PrepareAsync(action, cancellation);
            return action with { Lines = documents.LinesOf(action, mapping) };
        }
        catch (MismatchException)
        {
            await writer.WriteAsync([.. earlier], cancellation);
            throw;
        }
        catch (DataException fault) when (settings.SkipsInvalid)
        {
            context.Logger.RecordSkipped(record.Offset, record.Origin, "drop.invalid.message", fault.Message);
            await context.SkipAsync(record, fault, cancellation);
        }
        catch (DataException fault)
        {
            await context.ReportAsync(record, fault, cancellation);
        }
        return null;
    }

    private async ValueTask<bool> DeletesAsync(SinkRecord tombstone, CancellationToken cancellation)
    {
        if (settings.Tombstones == TombstoneAction.Fail)
        {
            await context.ReportAsync(
                tombstone,
                new("the record is a tombstone: set behavior.on.null.values to delete or ignore"),
                cancellation
            );
            return false;
        }
        if (settings.Tombstones == TombstoneAction.Delete && tombstone.Key is not null && !settings.IgnoresKey(tombstone.Topic))
            return true;
        ignored++;
        context.SetGauge("ignored_tombstones", ignored);
        return false;
    }
}
