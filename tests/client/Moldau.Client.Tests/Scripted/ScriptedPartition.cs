using Moldau.Protocol;
using Moldau.Protocol.Batches;

namespace Moldau.Client.Tests.Scripted;

/// <summary>Represents a partition whose batches and errors a test defines.</summary>
internal sealed class ScriptedPartition
{
    private readonly List<(long Base, long End, byte[] Bytes)> batches = [];

    /// <summary>Gets or sets the node id of the leader; -1 for none.</summary>
    public int Leader { get; set; } = 1;

    /// <summary>Gets or sets the leader epoch.</summary>
    public int LeaderEpoch { get; set; }

    /// <summary>
    /// Gets or sets the preferred read replica that the leader returns instead of records to consumers with a rack (KIP-392).
    /// </summary>
    public int PreferredReplica { get; set; } = -1;

    /// <summary>
    /// Gets or sets whether the leader names the preferred replica to consumers without a rack too, like a custom
    /// <c>replica.selector.class</c>.
    /// </summary>
    public bool IgnoresRack { get; set; }

    /// <summary>Gets or sets the error code of fetches.</summary>
    public ErrorCode FetchError { get; set; }

    public long End { get; private set; }

    /// <summary>Appends a batch of records and returns its bytes, which a test can damage.</summary>
    public byte[] Append(int count = 1, int valueBytes = 1)
    {
        using var builder = new RecordBatchBuilder(
            new RecordBatchOptions { BaseOffset = new Offset(End), LeaderEpoch = new LeaderEpoch(LeaderEpoch) }
        );
        for (int i = 0; i < count; i++)
            builder.Append(1000 + End + i, NullableBytes.Null, new byte[valueBytes]);
        byte[] bytes = builder.BuildArray();
        batches.Add((End, End + count, bytes));
        End += count;
        return bytes;
    }

    /// <summary>Appends a transaction marker, which consumers do not return.</summary>
    public void AppendMarker(int leaderEpoch)
    {
        batches.Add(
            (
                End,
                End + 1,
                ControlBatch.EndTxnMarker(new ProducerId(1), 0, committed: true, 0, 1000, new Offset(End), new LeaderEpoch(leaderEpoch))
            )
        );
        End++;
    }

    /// <summary>Returns the batches from an offset on, up to a size, but at least one if there is any.</summary>
    public byte[] Read(long offset, int bytesMax)
    {
        List<byte> read = [];
        foreach ((_, _, byte[] bytes) in batches.Where(batch => batch.End > offset))
        {
            if (read.Count > 0 && read.Count + bytes.Length > bytesMax)
                break;
            read.AddRange(bytes);
        }

        return [.. read];
    }
}

/// <summary>A topic of a <see cref="ScriptedCluster"/>.</summary>
internal sealed record ScriptedTopic(string Name, Uuid Id, ScriptedPartition[] Partitions)
{
    /// <summary>Gets or sets the error in metadata.</summary>
    public ErrorCode Error { get; set; }
}
