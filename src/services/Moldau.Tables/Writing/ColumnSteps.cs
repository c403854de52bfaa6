using Moldau.Client.Consuming;
using Moldau.Schemas;
using Moldau.Tables.Decoding;
using Moldau.Tables.Upkeep;
using Moldau.Tables.Upserts;

namespace Moldau.Tables.Writing;

/// <summary>Gets the schemas and the columns that a record needs. Each step changes the table or notes a refusal, so the record gets further.</summary>
/// <param name="flush">Writes the batch; commits too if its argument is true.</param>
internal sealed class ColumnSteps(RecordRouter router, TableWriter writer, Func<bool, CancellationToken, Task> flush)
{
    // The following records are read ahead, so that one change of the table serves many of them.
    private const int AheadRecordsMax = 500,
        AheadBytesMax = 1024 * 1024;

    /// <param name="upcoming">The record with the obstacle, and those after it.</param>
    /// <exception cref="Client.Schemas.SchemaRegistryException">The registry does not answer, or refuses the worker.</exception>
    public Task ClearAsync(Obstacle obstacle, IEnumerable<ConsumedRecord> upcoming, CancellationToken cancellation) =>
        obstacle switch
        {
            Obstacle.KeySchema => LoadAsync(router.Keys, upcoming.First(), cancellation),
            Obstacle.ValueSchema => LoadAsync(router.Values, upcoming.First(), cancellation),
            Obstacle.BareKeySchema => router.Keys.LoadAsync(new Payload(upcoming.First().Key.Memory), cancellation),
            Obstacle.KeyColumns => GrantAsync(router.Keys, upcoming, cancellation),
            Obstacle.ValueColumns => GrantAsync(router.Values, upcoming, cancellation),
            _ => flush(false, cancellation),
        };

    /// <summary>Returns what the value of a record would do, and adds no row; null if it does not fit.</summary>
    public async Task<(ChangeKind Kind, ChangeOrder Order)?> PeekAsync(ConsumedRecord record, CancellationToken cancellation)
    {
        try
        {
            while (true)
            {
                if (router.Values.TryFind(Payload.Of(record, isKey: false), writer.Batch, out RecordPart value))
                    return writer.Batch.Peek(record, value);
                await LoadAsync(router.Values, record, cancellation);
            }
        }
        catch (FormatException)
        {
            return null;
        }
    }

    private async Task LoadAsync(DecoderCache decoders, ConsumedRecord record, CancellationToken cancellation)
    {
        Payload payload = Payload.Of(record, decoders.IsKey);
        if (decoders.Find(payload, writer.Batch.Table.Schema) is not { } entry)
            await decoders.LoadAsync(payload, cancellation);
        else
            entry.Problem = await TryEvolveAsync(decoders, entry.Decoder!, cancellation);
    }

    private async Task GrantAsync(DecoderCache decoders, IEnumerable<ConsumedRecord> upcoming, CancellationToken cancellation)
    {
        JsonDecoders json = decoders.Json!;
        if (json.Growth.Widening is { } wish)
        {
            await flush(true, cancellation);
            if (await new ColumnRewrite(writer).TryWidenAsync(wish, cancellation) is { } reason)
            {
                json.Growth.Refuse(wish);
                writer.Lake.Context.Logger.NotWidened(writer.Lake.Metadata.Location, wish.Column.Name, wish.Type.ToString(), reason);
            }
            return;
        }
        (long bytes, int lastId) = (0, writer.Batch.Table.LastColumnId);
        IEnumerable<Payload> ahead = upcoming
            .Take(AheadRecordsMax)
            .Select(record => Payload.Of(record, decoders.IsKey))
            .TakeWhile((payload, index) => (bytes += payload.Bytes.Length) < AheadBytesMax || index == 0);
        await TryEvolveAsync(decoders, await writer.Lake.Context.ComputeAsync(() => json.Grow(ahead)), cancellation);
        json.Growth.IsSuspended = writer.Batch.Table.LastColumnId == lastId;
    }

    // Returns why the decoder does not fit, or null.
    private async Task<string?> TryEvolveAsync(DecoderCache decoders, RecordDecoder decoder, CancellationToken cancellation)
    {
        await flush(false, cancellation);
        try
        {
            await writer.EvolveAsync(decoders.IsKey ? decoder : null, decoders.IsKey ? null : decoder, cancellation);
            return null;
        }
        catch (SchemaDataException e)
        {
            return e.Message;
        }
    }
}
