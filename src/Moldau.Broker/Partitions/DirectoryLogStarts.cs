using Moldau.Broker.Scheduling;
using Moldau.Protocol;
using Moldau.Protocol.Transport;

namespace Moldau.Broker.Partitions;

/// <summary>
/// Persists the new log start offsets of partitions in one log directory after DeleteRecords. The first partition writes the checkpoint
/// file of the directory, which contains the offsets of all logs, so that the others write only their manifests. The work continues
/// after the request has timed out.
/// </summary>
internal sealed class DirectoryLogStarts(List<IPartition> partitions)
{
    private readonly ErrorCode[] errors = new ErrorCode[partitions.Count];
    private readonly Waiter ended = new();

    /// <summary>Persists the log start offsets. Returns false if the deadline passes first.</summary>
    public ValueTask<bool> PersistAsync(IScheduler scheduler, DirectoryThreads threads, Purgatory purgatory, long deadline)
    {
        scheduler.Start("delete-records", async () =>
        {
            await partitions[0].RunBlockingAsync(threads, PersistAll);
            ended.TryEnd(true);
        });
        return purgatory.WaitAsync(ended, deadline, CancellationToken.None);
    }

    /// <summary>Returns the result for the partition at an index. Valid after <see cref="PersistAsync"/> has returned true.</summary>
    public ErrorCode ErrorOf(int index) => errors[index];

    private void PersistAll()
    {
        for (int i = 0; i < errors.Length; i++)
            errors[i] = partitions[i].Writer.PersistLogStart();
    }
}
