using Moldau.Client.Consuming;
using Moldau.Operations.Records;
using Moldau.Output;

namespace Moldau.Commands.Records;

/// <summary>Prints records until a limit or the end is reached, the reader of the output exits, or a signal arrives.</summary>
/// <param name="session">The command's session.</param>
/// <param name="consumer">A consumer with an assignment or a subscription.</param>
/// <param name="printer">Formats the records.</param>
/// <param name="limit">The maximum number of records, and the time limit.</param>
/// <param name="selection">Selects the records to print.</param>
/// <param name="committer">Commits the offsets of a group; null without a group.</param>
internal sealed class ConsumeRun(
    Session session,
    Consumer consumer,
    RecordPrinter printer,
    ReadingLimit limit,
    RecordSelection selection,
    GroupOffsetCommitter? committer
)
{
    /// <param name="first">Records that were already read; they are printed first.</param>
    /// <param name="ends">The ends of the partitions; null if they were not looked up.</param>
    /// <param name="exitsAtEnd">Whether to stop there. Otherwise the command waits for new records.</param>
    public async Task<int> RunAsync(IReadOnlyList<ConsumedRecord> first, PartitionEnds? ends, bool exitsAtEnd)
    {
        using Stream output = Console.OpenStandardOutput();
        await PrintAsync(first, null, output);
        printer.FlushTo(output);
        PartitionEnds? last = exitsAtEnd ? ends : null;
        bool hasProgressed = true;
        while (
            !limit.IsReached
            && !session.Cancellation.IsCancellationRequested
            && StandardOutput.IsOpen
            && !(last is not null && (await last.AreReachedAsync(consumer, hasProgressed) || await IsLeftOutAsync(last)))
        )
        {
            IReadOnlyList<ConsumedRecord> records = await PollAsync();
            hasProgressed = records.Count > 0;
            await PrintAsync(records, last, output);
            printer.FlushTo(output);
            if (committer is null)
                continue;
            // .NET ignores a write to a closed pipe, so the reader may have received only some of the records.
            if (StandardOutput.IsOpen)
                committer.OnFlushed();
            await committer.CommitWhenDueAsync();
        }

        if (committer is not null)
            await committer.CommitLastAsync();
        selection.WarnOfMisses();
        // A reader that has left, such as head, has got what it wanted.
        if (limit.IsReached || !StandardOutput.IsOpen)
            return selection.HasFailed ? ExitCode.Failure : ExitCode.Success;
        ends?.Report();
        if (!session.Cancellation.IsCancellationRequested)
            return ends is { IsComplete: false } || selection.HasFailed ? ExitCode.Failure : ExitCode.Success;
        // Without an end, a signal is the usual way to stop.
        if (exitsAtEnd)
            Terminal.Error("interrupted. The output may be incomplete");
        return ExitCode.Interrupted;
    }

    // The end is never reached if other members of the group read all partitions.
    private async Task<bool> IsLeftOutAsync(PartitionEnds ends)
    {
        if (committer is null || !await committer.IsLeftOutAsync(ends.Readable))
            return false;
        Terminal.Warning($"other members of group '{committer.Group}' read all partitions, so that nothing is left to print");
        return true;
    }

    private async ValueTask PrintAsync(IReadOnlyList<ConsumedRecord> records, PartitionEnds? ends, Stream output)
    {
        committer?.OnRead(records);
        selection.OnFetched();
        foreach (ConsumedRecord record in records)
        {
            if (limit.Records <= 0 || (ends is not null && record.Offset >= ends.Of(record.Partition)))
            {
                committer?.OnSkipped(record);
                continue;
            }

            if (await selection.ReadAsync(PrintedRecord.Of(record)) is not { } selected)
                continue;

            printer.Print(selected);
            if (printer.IsFull)
                printer.FlushTo(output);
            limit.Records--;
        }
    }

    private async Task<IReadOnlyList<ConsumedRecord>> PollAsync()
    {
        try
        {
            return await consumer.PollAsync(limit.PollTimeout, session.Cancellation);
        }
        catch (OperationCanceledException)
        {
            return [];
        }
    }
}
