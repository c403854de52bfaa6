using Moldau.Coordinators.Runtime;
using Moldau.Protocol.Messages;

namespace Moldau.Coordinators.Sharing.State;

/// <summary>Represents the durable state of a shard: its share partitions. Only replayed records change it.</summary>
internal sealed class ShareStateTable(UndoLog undo)
{
    private readonly ReplayedDictionary<SharePartitionKey, ShareState> states = new(undo, weigh: static (key, state) =>
        StateSizes.Entry + StateSizes.Of(key.GroupId) + (long)StateSizes.Element * state.Batches.Count
    );
    private long end;

    /// <summary>Gets the share partitions in a fixed order.</summary>
    public IEnumerable<KeyValuePair<SharePartitionKey, ShareState>> Ordered =>
        states
            .Entries.OrderBy(static entry => entry.Key.GroupId, StringComparer.Ordinal)
            .ThenBy(static entry => entry.Key.TopicId)
            .ThenBy(static entry => entry.Key.Partition);

    /// <summary>Gets the offset below which no record is needed: those of each share partition begin with its last snapshot.</summary>
    public long FirstNeededOffset => states.Entries.Values.Select(static state => state.SnapshotOffset).DefaultIfEmpty(end).Min();

    /// <summary>Gets an estimate of the memory that the share partitions take.</summary>
    public long Bytes => states.Bytes;

    public ShareState? Find(SharePartitionKey key) => states.Entries.GetValueOrDefault(key);

    public void Replay(long offset, CoordinatorRecord record)
    {
        if (undo.IsRecording)
            RecordEnd();
        end = offset + 1;
        switch (record.Key)
        {
            case ShareSnapshotKey snapshot:
                Replay(new SharePartitionKey(snapshot.GroupId, snapshot.TopicId, snapshot.Partition), record.Value, offset);
                break;
            // An update without its snapshot belongs to a share partition that has been deleted, and whose records are partly pruned.
            case ShareUpdateKey update
                when record.Value is ShareUpdateValue value
                    && new SharePartitionKey(update.GroupId, update.TopicId, update.Partition) is var key
                    && Find(key) is { } state:
                states.Set(key, state.With(value));
                break;
        }
    }

    // Separate method, so that loading a partition allocates no closures.
    private void RecordEnd()
    {
        long before = end;
        undo.Add(() => end = before);
    }

    private void Replay(SharePartitionKey key, IMessage? value, long offset)
    {
        if (value is ShareSnapshotValue snapshot)
            states.Set(key, ShareState.From(snapshot, offset));
        else
            states.Remove(key);
    }
}
