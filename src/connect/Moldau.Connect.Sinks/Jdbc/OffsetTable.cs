using System.Security.Cryptography;
using Moldau.Protocol;
using Npgsql;
using static Moldau.Connect.Sinks.Jdbc.PostgresText;

namespace Moldau.Connect.Sinks.Jdbc;

/// <summary>
/// Keeps the offset of each partition in a table of the destination, where it changes in the same transaction as the rows.
/// </summary>
/// <remarks>
/// A row counts only if the note of the group's commit names its run. A reset of the offsets leaves no note, so the task then begins a new
/// run at the group's offset. Between reading a row and first changing it, a task commits to the group. A zombie either fails there, or has
/// read the row before its successor, and then only one of the two can change it.
/// </remarks>
internal sealed class OffsetTable(NpgsqlConnection connection, JdbcSettings settings, ISinkTaskContext context)
{
    private readonly string table = NameOf(settings);
    private readonly Dictionary<TopicPartition, PartitionOffset> offsets = [];

    private string Creation =>
        $"CREATE TABLE IF NOT EXISTS {table} (consumer_group text, topic text, topic_id text, partition integer, run text NOT NULL, "
        + "next_offset bigint NOT NULL, record_timestamp bigint, PRIMARY KEY (consumer_group, topic, topic_id, partition))";

    /// <summary>Forgets the offsets of some partitions of a group, or without any, of all.</summary>
    public static async Task ResetAsync(
        NpgsqlConnection connection,
        JdbcSettings settings,
        string group,
        TopicPartition[] partitions,
        CancellationToken cancellation
    )
    {
        await using NpgsqlBatch batch = Commands.Transaction(connection);
        batch.BatchCommands.Add(
            Commands.Of(
                $"UPDATE {NameOf(settings)} SET run = '', next_offset = -1 "
                    + "WHERE consumer_group = $1 AND (cardinality($2) = 0 OR (topic, partition) IN (SELECT * FROM unnest($2, $3)))",
                group,
                partitions.Select(static partition => partition.Topic).ToArray(),
                partitions.Select(static partition => partition.Partition).ToArray()
            )
        );
        try
        {
            await batch.ExecuteNonQueryAsync(cancellation);
        }
        catch (PostgresException absence)
            when (absence.SqlState is PostgresErrorCodes.UndefinedTable or PostgresErrorCodes.InvalidSchemaName)
        {
            // No task has run yet.
        }
    }

    /// <summary>Reads the offsets of partitions, and makes the worker continue there.</summary>
    public async Task OpenAsync(IReadOnlyCollection<TopicPartition> partitions, CancellationToken cancellation)
    {
        Dictionary<(TopicPartition Partition, string TopicId), StoredOffset> rows;
        try
        {
            await CreateAsync(cancellation);
            rows = await ReadAsync(partitions, cancellation);
        }
        catch (PostgresException refusal)
            when (refusal.SqlState is PostgresErrorCodes.InsufficientPrivilege or PostgresErrorCodes.InvalidSchemaName)
        {
            throw new RetriableException(
                $"the sink cannot keep its offsets in the table {table}: {refusal.MessageText}. Have an administrator run: {Creation}; "
                    + $"GRANT SELECT, INSERT, UPDATE ON {table} TO {Identifier(connection.UserName ?? "ROLE")}; "
                    + $"Or name a table in another schema with {JdbcSettings.OffsetsTableKey}, or set "
                    + $"{JdbcSettings.GuaranteeKey}=at_least_once",
                refusal
            );
        }
        if (settings.KeyMode == KeyMode.Kafka)
            RefuseOtherTopics(partitions, rows);
        ILookup<TopicPartition, StoredOffset> rowsOf = rows.ToLookup(static row => row.Key.Partition, static row => row.Value);
        foreach (TopicPartition partition in partitions)
            Open(partition, rows[(partition, TopicIdOf(partition))], rowsOf[partition]);
    }

    public void Close(TopicPartition partition) => offsets.Remove(partition);

    /// <summary>Returns whether a record is in the database already. That is only the record with which a partition is verified.</summary>
    /// <exception cref="RetriableException">The topic no longer has the records that were written.</exception>
    public bool IsWritten(SinkRecord record)
    {
        PartitionOffset offset = offsets[record.Origin];
        if (offset.Written is not { } written || record.Offset >= written.Next)
        {
            offset.IsVerified = true;
            return false;
        }
        if (offset.IsVerified || record.Offset != written.Next - 1 || record.TimestampMs != written.TimestampMs)
            throw Diverged(record.Origin, written, "the topic has lost some of them");
        offset.IsVerified = true;
        return true;
    }

    /// <summary>Returns the move of the offsets to the end of some rows.</summary>
    public async ValueTask<OffsetMove> PrepareAsync(ReadOnlyMemory<Row> rows, CancellationToken cancellation)
    {
        Dictionary<TopicPartition, long> firsts = [];
        Dictionary<PartitionOffset, StoredOffset> targets = [];
        for (int i = 0; i < rows.Length; i++)
        {
            SinkRecord record = rows.Span[i].Record;
            if (i == 0 || rows.Span[i - 1].Record.Origin != record.Origin)
                firsts.TryAdd(record.Origin, record.Offset);
            if (i + 1 < rows.Length && rows.Span[i + 1].Record.Origin == record.Origin)
                continue;
            PartitionOffset offset = offsets[record.Origin];
            targets[offset] = new(offset.Run, record.Offset + 1, record.TimestampMs);
        }
        await ClaimAsync(firsts, cancellation);
        return new(table, context.GroupId, targets);
    }

    /// <summary>Moves the offsets past records that have no row, and returns the offsets that the group may have.</summary>
    public async Task<Dictionary<TopicPartition, long>> AdvanceAsync(
        IReadOnlyDictionary<TopicPartition, long> handled,
        CancellationToken cancellation
    )
    {
        Dictionary<TopicPartition, long> verified = new(handled.Where(each => offsets[each.Key].IsVerified));
        Dictionary<TopicPartition, long> ahead = new(verified.Where(each => each.Value > (offsets[each.Key].Written?.Next ?? -1)));
        if (ahead.Count > 0)
        {
            // No record can verify such an offset later, so it never gets ahead of the group's.
            await context.CommitAsync(ahead, cancellation);
            await MoveAsync(ahead, cancellation);
        }
        return verified.ToDictionary(static each => each.Key, each => offsets[each.Key].Written!.Next);
    }

    private static RetriableException Diverged(TopicPartition partition, StoredOffset written, string problem) =>
        new(
            $"the database has the records of {partition} before offset {written.Next}, but {problem}, as after a restore from a backup or "
                + "a failover to a mirror. Stop the connector, and set its offset to the first record that the database lacks"
        );

    private static string NameOf(JdbcSettings settings) => string.Join('.', settings.OffsetsTable.Split('.').Select(Identifier));

    private string TopicIdOf(TopicPartition partition) => context.AssignmentOf(partition).Topic.Id.ToString();

    // A mirror has another topic id, but the same offsets and notes. So the row of any id counts, if it is of the commit's run.
    private void Open(TopicPartition partition, StoredOffset stored, IEnumerable<StoredOffset> ofAllIds)
    {
        SinkAssignment assignment = context.AssignmentOf(partition);
        // Only inserts do harm when they are repeated.
        if (assignment.Commit is null && stored.Next > 0 && settings.InsertMode == InsertMode.Insert)
        {
            throw new RetriableException(
                $"the database has the records of {partition} before offset {stored.Next}, but the group's offset has expired or was deleted. "
                    + $"To continue there, stop the connector and set that offset. To insert the records again, run: DELETE FROM {table} "
                    + $"WHERE consumer_group = {Literal(context.GroupId)} AND topic = {Literal(partition.Topic)};"
            );
        }
        string run = assignment.Commit?.Note ?? RandomNumberGenerator.GetHexString(16, lowercase: true);
        PartitionOffset offset = new(partition, assignment.Topic.Id, run, stored)
        {
            Written = ofAllIds.Where(row => row.Run == run).MaxBy(static row => row.Next),
        };
        offsets[partition] = offset;
        context.SetNote(partition, run);
        if (offset.Written is { } written)
            Continue(offset, written, assignment.Commit!.Offset);
        else if (stored.Next >= 0 && stored.Next != assignment.Commit?.Offset)
            context.Logger.OffsetReset(partition, stored.Next);
    }

    private void Continue(PartitionOffset offset, StoredOffset written, long committed)
    {
        if (written.Next == committed)
            return;
        if (written.Next < committed && written == offset.Stored)
        {
            context.Seek(offset.Partition, written.Next);
            return;
        }
        // A restored cluster or a mirror has an older commit, and may have other records at these offsets. The last written one tells.
        if (written.TimestampMs is null)
            throw Diverged(offset.Partition, written, $"the group's offset is {committed}, and the topic may have other records there");
        offset.IsVerified = false;
        context.Seek(offset.Partition, written.Next - 1);
    }

    private void RefuseOtherTopics(
        IReadOnlyCollection<TopicPartition> partitions,
        Dictionary<(TopicPartition Partition, string TopicId), StoredOffset> rows
    )
    {
        foreach (((TopicPartition partition, string topicId), StoredOffset stored) in rows)
        {
            if (stored.Next < 0 || !partitions.Contains(partition) || topicId == TopicIdOf(partition))
                continue;
            // Only a mirror has commits of the same run.
            if (stored.Run == context.AssignmentOf(partition).Commit?.Note)
                continue;
            throw new RetriableException(
                $"the rows have their offsets as primary key, and were written from another topic named {partition.Topic}: it was created "
                    + $"again, or is in another cluster. Choose a new table with {settings.Keys.Table}, unless the "
                    + "topic is a mirror. Then run: "
                    + $"DELETE FROM {table} WHERE consumer_group = {Literal(context.GroupId)} AND topic_id = {Literal(topicId)};"
            );
        }
    }

    // An offset must not pass a dead letter that Kafka may yet lose.
    private async ValueTask ClaimAsync(Dictionary<TopicPartition, long> starts, CancellationToken cancellation)
    {
        await context.FlushDeadLettersAsync(cancellation);
        Dictionary<TopicPartition, long> unclaimed = new(starts.Where(each => !offsets[each.Key].IsClaimed));
        if (unclaimed.Count == 0)
            return;
        await context.CommitAsync(unclaimed, cancellation);
        foreach (TopicPartition partition in unclaimed.Keys)
            offsets[partition].IsClaimed = true;
    }

    private async Task MoveAsync(Dictionary<TopicPartition, long> targets, CancellationToken cancellation)
    {
        OffsetMove move = new(
            table,
            context.GroupId,
            targets.ToDictionary(each => offsets[each.Key], each => new StoredOffset(offsets[each.Key].Run, each.Value, null))
        );
        await using NpgsqlBatch batch = Commands.Transaction(connection);
        batch.BatchCommands.Add(move.Command);
        try
        {
            await batch.ExecuteNonQueryAsync(cancellation);
        }
        catch (PostgresException failure)
        {
            move.ThrowIfFenced(failure);
            throw;
        }
        move.Apply();
    }

    // Even with IF NOT EXISTS, the statement needs the right to create tables, and fails if another task runs it at the same time.
    private async Task CreateAsync(CancellationToken cancellation)
    {
        await using NpgsqlBatch search = new(connection) { BatchCommands = { Commands.Of("SELECT to_regclass($1) IS NULL", table) } };
        if (await search.ExecuteScalarAsync(cancellation) is false)
            return;
        await using NpgsqlBatch creation = new(connection) { BatchCommands = { new(Creation) } };
        try
        {
            await creation.ExecuteNonQueryAsync(cancellation);
            context.Logger.TableChanged(Creation);
        }
        catch (PostgresException race)
            when (race.SqlState
                    is PostgresErrorCodes.UniqueViolation
                        or PostgresErrorCodes.DuplicateTable
                        or PostgresErrorCodes.DuplicateObject
            )
        {
            // The table exists now.
        }
    }

    // Each partition gets a row first, so that all later changes are comparisons with a known value.
    private async Task<Dictionary<(TopicPartition, string), StoredOffset>> ReadAsync(
        IReadOnlyCollection<TopicPartition> partitions,
        CancellationToken cancellation
    )
    {
        string[] topics = [.. partitions.Select(static partition => partition.Topic)];
        int[] numbers = [.. partitions.Select(static partition => partition.Partition)];
        await using NpgsqlBatch batch = Commands.Transaction(connection);
        batch.BatchCommands.Add(
            Commands.Of(
                $"INSERT INTO {table} (consumer_group, topic, topic_id, partition, run, next_offset) "
                    + "SELECT $1, n.*, '', -1 FROM unnest($2, $3, $4) AS n ON CONFLICT DO NOTHING",
                context.GroupId,
                topics,
                partitions.Select(TopicIdOf).ToArray(),
                numbers
            )
        );
        // The lock waits for a transaction of the previous owner that is still running.
        string text =
            $"SELECT topic, partition, topic_id, run, next_offset, record_timestamp FROM {table} "
            + "WHERE consumer_group = $1 AND (topic, partition) IN (SELECT * FROM unnest($2, $3)) FOR SHARE";
        batch.BatchCommands.Add(Commands.Of(text, context.GroupId, topics, numbers));
        await using NpgsqlDataReader reader = await batch.ExecuteReaderAsync(cancellation);
        // The first result is that of the settings, and the insertion has none.
        await reader.NextResultAsync(cancellation);
        Dictionary<(TopicPartition, string), StoredOffset> rows = [];
        while (await reader.ReadAsync(cancellation))
        {
            StoredOffset stored = new(reader.GetString(3), reader.GetInt64(4), reader.GetValue(5) as long?);
            rows[(new(reader.GetString(0), reader.GetInt32(1)), reader.GetString(2))] = stored;
        }
        return rows;
    }
}
