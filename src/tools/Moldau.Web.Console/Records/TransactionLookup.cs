using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Operations;
using Moldau.Protocol;
using Moldau.Protocol.Batches;

namespace Moldau.Web.Records;

/// <summary>
/// Finds out whether records belong to open or aborted transactions. Below the last stable offset the broker lists the aborted ones. Above
/// it, the producers of the partition tell which are open, and the markers in the log how the others have ended.
/// </summary>
internal sealed class TransactionLookup(IClusterAccess cluster)
{
    /// <summary>The states, as pages and files name them. <see cref="Unknown"/>: the marker is too far away.</summary>
    public const string Open = "open",
        Aborted = "aborted",
        Unknown = "unknown";

    // The search for a marker reads up to 64 MiB.
    private const int FetchesMax = 256,
        EndingsMax = 10_000;

    private readonly BatchOutlineReader log = new(cluster);
    private readonly Dictionary<TopicPartition, Window> windows = [];
    private readonly Dictionary<(TopicPartition Partition, long Producer), (long From, long To, string? State)> endings = [];

    /// <summary>Returns the state of a record's transaction; null if it is committed, or there is none.</summary>
    /// <exception cref="KafkaException">The partition cannot be read.</exception>
    public async ValueTask<string?> StateOfAsync(TopicPartition partition, long offset)
    {
        if (!windows.TryGetValue(partition, out Window? window) || offset < window.From || offset >= window.To)
            windows[partition] = window = await ReadAsync(partition, offset);
        foreach ((BatchOutline batch, string state) in window.Uncommitted)
        {
            if (batch.First <= offset && offset <= batch.Last)
                return state;
        }

        return null;
    }

    private async Task<Window> ReadAsync(TopicPartition partition, long offset)
    {
        (List<BatchOutline> batches, List<(long Producer, long First)> aborted) = await log.ReadAsync(
            partition,
            offset,
            IsolationLevel.ReadCommitted
        );
        if (batches.Count > 0)
            return new Window(offset, batches[^1].Last + 1, Stable(batches, aborted));
        (batches, _) = await log.ReadAsync(partition, offset, IsolationLevel.ReadUncommitted);
        return batches.Count > 0
            ? new Window(offset, batches[^1].Last + 1, await UnstableAsync(partition, batches))
            // Retention has deleted the record since it was read.
            : new Window(offset, offset + 1, [(new BatchOutline(offset, offset, -1, null), Unknown)]);
    }

    private static List<(BatchOutline, string)> Stable(List<BatchOutline> batches, List<(long Producer, long First)> aborted)
    {
        var coming = new PriorityQueue<long, long>(aborted);
        HashSet<long> aborting = [];
        List<(BatchOutline, string)> found = [];
        foreach (BatchOutline batch in batches)
        {
            while (coming.TryPeek(out _, out long first) && first <= batch.Last)
                aborting.Add(coming.Dequeue());
            if (batch.Marker is not null)
                aborting.Remove(batch.Producer);
            else if (aborting.Contains(batch.Producer))
                found.Add((batch, Aborted));
        }

        return found;
    }

    // From the end, so that the marker of a batch is known before the batch.
    private async Task<List<(BatchOutline, string)>> UnstableAsync(TopicPartition partition, List<BatchOutline> batches)
    {
        Dictionary<long, string?> states = [];
        IReadOnlyList<ActiveProducer>? producers = null;
        List<(BatchOutline, string)> found = [];
        foreach (BatchOutline batch in Enumerable.Reverse(batches).Where(static batch => batch.Producer >= 0))
        {
            if (batch.Marker is { } marker)
            {
                states[batch.Producer] = StateOf(marker);
                continue;
            }

            if (!states.TryGetValue(batch.Producer, out string? state))
            {
                producers ??= await cluster.Admin.Partitions.DescribeProducersAsync(partition, cluster.Cancellation);
                bool isOpen = producers.Any(each =>
                    each.ProducerId == batch.Producer && each.TransactionStart is >= 0 and var start && start <= batch.Last
                );
                states[batch.Producer] = state = isOpen ? Open : await FindEndingAsync(partition, batch.Producer, batches[^1].Last + 1);
            }

            if (state is not null)
                found.Add((batch, state));
        }

        return found;
    }

    // The result is kept, since each window of a long transaction would search the same offsets.
    private async Task<string?> FindEndingAsync(TopicPartition partition, long producer, long from)
    {
        if (endings.TryGetValue((partition, producer), out var known) && known.From <= from && from <= known.To)
            return known.State;
        if (endings.Count >= EndingsMax)
            endings.Clear();
        (long to, string? state) = await SearchAsync(partition, producer, from);
        endings[(partition, producer)] = (from, to, state);
        return state;
    }

    private async Task<(long To, string? State)> SearchAsync(TopicPartition partition, long producer, long next)
    {
        for (int i = 0; i < FetchesMax; i++)
        {
            (List<BatchOutline> batches, _) = await log.ReadAsync(partition, next, IsolationLevel.ReadUncommitted);
            // The marker is written, but not replicated yet.
            if (batches.Count == 0)
                return (next, Open);
            if (batches.Find(batch => batch.Producer == producer && batch.Marker is not null) is { Marker: { } marker } ending)
                return (ending.First, StateOf(marker));
            next = batches[^1].Last + 1;
        }

        return (next, Unknown);
    }

    private static string? StateOf(ControlRecordType marker) => marker == ControlRecordType.Abort ? Aborted : null;

    private sealed record Window(long From, long To, List<(BatchOutline Batch, string State)> Uncommitted);
}
