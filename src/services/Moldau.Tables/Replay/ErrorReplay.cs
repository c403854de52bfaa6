using System.Text;
using Moldau.Client.Consuming;
using Moldau.DataFiles.Columns;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Schemas;
using Moldau.Tables.Lake;
using Moldau.Tables.Upkeep;
using Moldau.Tables.Writing;

namespace Moldau.Tables.Replay;

/// <summary>Represents a row of the table of errors.</summary>
internal sealed record ErrorRow(ConsumedRecord Record, LiveFile File, long Position);

/// <summary>
/// Moves the records that fit by now from the table of errors into the table. Each step commits their rows and then deletes the error rows. It
/// leaves out what the table has already, so a step can be repeated after any failure. Nothing else may write either table meanwhile.
/// </summary>
/// <param name="commit">Commits the batch.</param>
internal sealed class ErrorReplay(TableWriter writer, ErrorTable errors, RecordRouter router, ColumnSteps columns, Func<Task> commit)
{
    private const int StepRecordsMax = 50_000;

    private readonly List<ErrorRow> step = [];
    private long stepBytes;
    private long remaining;

    /// <summary>Returns the number of records that stay in the table of errors.</summary>
    public async Task<long> RunAsync(CancellationToken cancellation)
    {
        writer.Upserts?.Failed.Clear();
        await ReadAsync(files => StepAsync(files, cancellation), cancellation);
        return remaining;
    }

    /// <summary>Tells the writer of an upsert table the keys whose latest record is an error row. Changes no row.</summary>
    public Task FindFailedKeysAsync(CancellationToken cancellation) =>
        ReadAsync(
            _ => new ReplayCheck(writer, router, columns).NoteFailedAsync([.. step.Select(static row => row.Record)], cancellation),
            cancellation
        );

    private async Task ReadAsync(Func<FileInventory, Task> handleStep, CancellationToken cancellation)
    {
        if (errors.Lake is not { } lake)
            return;
        FileInventory files = await FileInventory.TakeAllAsync(lake, lake.Metadata, null, cancellation);
        foreach (LiveFile file in files.Data.OrderBy(static each => each.Sequence))
        {
            RowSet? dead = lake.Deleted.Of(file);
            await foreach (
                (Column root, List<long> positions) in RowReader.ReadAsync(
                    lake,
                    file,
                    files.Table.Schema.Fields,
                    position => dead?.Contains(position) != true,
                    cancellation
                )
            )
            {
                await lake.Context.ComputeAsync(() => Collect(file, root, positions));
                if (step.Count < StepRecordsMax && stepBytes < lake.Context.BatchBytesMax / 2)
                    continue;
                await handleStep(files);
                step.Clear();
                stepBytes = 0;
            }
        }
        await handleStep(files);
    }

    private void Collect(LiveFile file, Column root, List<long> positions)
    {
        for (int row = 0; row < positions.Count; row++)
        {
            if (RecordOf(root, row) is not { } record)
                remaining++;
            // After a crash or a rollback the table has yet to get to these.
            else if (
                record.Offset < writer.Committed.Offsets.ElementAtOrDefault(record.Partition.Partition)
                || (writer.Committed.Generation > 0 && !errors.Has(record))
            )
            {
                step.Add(new ErrorRow(record, file, positions[row]));
                stepBytes += record.Key.Length + record.Value.Length;
            }
        }
    }

    private ConsumedRecord? RecordOf(Column root, int row)
    {
        long? ms = root.FindSource(RowLayout.TimeColumn)!.NumberAt(row) / 1000;
        if (
            root.FindSource(RowLayout.PartitionColumn)!.NumberAt(row) is not { } partition
            || root.FindSource(RowLayout.OffsetColumn)!.NumberAt(row) is not { } offset
            || ms > DateTimeOffset.MaxValue.ToUnixTimeMilliseconds()
        )
            return null;
        List<RecordHeader> headers = [];
        Column list = root.FindSource(RowLayout.HeadersColumn)!,
            pair = list.Children[0];
        for (int index = list.IndexOf(row), element = index < 0 ? 0 : list.StartOf(index); index >= 0 && element < list[index]; element++)
            headers.Add(new RecordHeader(Encoding.UTF8.GetString(pair.Children[0].BytesAt(element)), BytesOf(pair.Children[1], element)));
        return new ConsumedRecord(
            new TopicPartition(writer.Committed.Topic, (int)partition),
            offset,
            BytesOf(root.FindSource(RowLayout.KeyColumn)!, row),
            BytesOf(root.FindSource("value")!, row),
            [.. headers],
            ms is null ? null : DateTimeOffset.FromUnixTimeMilliseconds(ms.Value)
        );

        static NullableBytes BytesOf(Column column, int slot) =>
            column.IndexOf(slot) < 0 ? NullableBytes.Null : column.BytesAt(slot).ToArray();
    }

    private async Task StepAsync(FileInventory files, CancellationToken cancellation)
    {
        ErrorRow[] rows = [.. step.OrderBy(static row => (row.Record.Partition.Partition, row.Record.Offset))];
        ConsumedRecord[] records = Array.ConvertAll(rows, static row => row.Record);
        Verdict[] verdicts = await new ReplayCheck(writer, router, columns).JudgeAsync(records, cancellation);
        Dictionary<LiveFile, RowSet> done = [];
        for (int i = 0; i < rows.Length; i++)
        {
            if (verdicts[i] == Verdict.Obsolete || (verdicts[i] == Verdict.Replay && await TryAddAsync(records, i, cancellation)))
                (done.GetValueOrDefault(rows[i].File) ?? (done[rows[i].File] = new RowSet(rows[i].File.Rows))).Add(rows[i].Position);
            else
                remaining++;
        }
        if (verdicts.Count(static verdict => verdict == Verdict.Unknown) is > 0 and var unknown)
            writer.Lake.Context.Logger.NotReplayed(writer.Lake.Metadata.Location, unknown);
        if (done.Count == 0)
            return;
        await commit();
        await errors.RemoveAsync(files, done, writer, cancellation);
    }

    private async Task<bool> TryAddAsync(ConsumedRecord[] records, int index, CancellationToken cancellation)
    {
        try
        {
            while (await writer.Lake.Context.ComputeAsync(Add) is not Obstacle.None and var obstacle)
                await columns.ClearAsync(obstacle, records.Skip(index), cancellation);
            return true;
        }
        catch (SchemaDataException)
        {
            return false;
        }

        Obstacle Add() => writer.Batch.IsFull(writer.Lake.Context.BatchBytesMax) ? Obstacle.RowsFull : router.AddRow(records[index]);
    }
}
