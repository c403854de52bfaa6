using Moldau.Protocol;
using Npgsql;

namespace Moldau.Connect.Sinks.Jdbc;

/// <summary>Represents a row of the table of offsets.</summary>
/// <param name="Run">The run that has written it. Each reset of the offsets begins a new run.</param>
/// <param name="Next">The offset of the first record that is not in the database.</param>
/// <param name="TimestampMs">The timestamp of the record just before <paramref name="Next"/>, if that record has moved the offset.</param>
internal sealed record StoredOffset(string Run, long Next, long? TimestampMs);

/// <summary>Holds what a task knows of the offset of one partition.</summary>
/// <param name="run">The run that the group's commit names, or a new one.</param>
internal sealed class PartitionOffset(TopicPartition partition, Uuid topicId, string run, StoredOffset stored)
{
    public TopicPartition Partition => partition;

    public Uuid TopicId => topicId;

    public string Run => run;

    /// <summary>Gets or sets the row as this task has last read or written it.</summary>
    public StoredOffset Stored { get; set; } = stored;

    /// <summary>
    /// Gets or sets how far the run has written; null if no row is of this run, so that the group's commit decides. After a failover to a
    /// mirror, it is at first the row of another topic id.
    /// </summary>
    public StoredOffset? Written { get; set; }

    /// <summary>Gets or sets whether the group has taken a commit of this task since the row was read.</summary>
    public bool IsClaimed { get; set; }

    /// <summary>Gets or sets whether the topic is known to have the last record that was written.</summary>
    public bool IsVerified { get; set; } = true;
}

/// <summary>Represents one comparison and change of the stored offsets of some partitions.</summary>
internal sealed class OffsetMove(string table, string group, Dictionary<PartitionOffset, StoredOffset> targets)
{
    public NpgsqlBatchCommand Command { get; } =
        Commands.Of(
            $"""
            WITH moved AS (
              UPDATE {table} AS o SET run = n.run, next_offset = n.next_offset, record_timestamp = n.record_timestamp
              FROM unnest($2, $3, $4, $5, $6, $7, $8, $9)
                AS n(topic, topic_id, partition, old_run, old_offset, run, next_offset, record_timestamp)
              WHERE (o.consumer_group, o.topic, o.topic_id, o.partition, o.run, o.next_offset)
                = ($1, n.topic, n.topic_id, n.partition, n.old_run, n.old_offset)
              RETURNING 1)
            {Guard.Offsets.Query("count(*) = cardinality($2)")} FROM moved
            """,
            group,
            targets.Keys.Select(static each => each.Partition.Topic).ToArray(),
            targets.Keys.Select(static each => each.TopicId.ToString()).ToArray(),
            targets.Keys.Select(static each => each.Partition.Partition).ToArray(),
            targets.Keys.Select(static each => each.Stored.Run).ToArray(),
            targets.Keys.Select(static each => each.Stored.Next).ToArray(),
            targets.Values.Select(static each => each.Run).ToArray(),
            targets.Values.Select(static each => each.Next).ToArray(),
            targets.Values.Select(static each => each.TimestampMs).ToArray()
        );

    /// <summary>Notes that the transaction with the command is committed.</summary>
    public void Apply()
    {
        foreach ((PartitionOffset offset, StoredOffset target) in targets)
        {
            offset.Stored = target;
            offset.Written = target;
        }
    }

    /// <exception cref="RetriableException">The transaction has failed because the offsets were not the expected ones.</exception>
    public void ThrowIfFenced(PostgresException failure)
    {
        if (Guard.Offsets.HasCaused(failure))
            throw new RetriableException($"another task has moved the offsets in {table}, so this one has not written its batch", failure);
    }
}
