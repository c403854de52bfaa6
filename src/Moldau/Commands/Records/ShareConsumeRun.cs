using Moldau.Client.Sharing;
using Moldau.Operations.Records;
using Moldau.Output;

namespace Moldau.Commands.Records;

/// <summary>
/// Prints records of a share group until a limit is reached, the reader of the output exits, or a signal arrives. A record is accepted
/// after it was written, and otherwise released for the other members of the group.
/// </summary>
internal sealed class ShareConsumeRun(
    Session session,
    ShareConsumer consumer,
    RecordPrinter printer,
    ReadingLimit limit,
    RecordSelection selection
)
{
    public async Task<int> RunAsync()
    {
        using Stream output = Console.OpenStandardOutput();
        while (!limit.IsReached && !session.Cancellation.IsCancellationRequested && StandardOutput.IsOpen)
        {
            IReadOnlyList<SharedRecord> records = await PollAsync();
            selection.OnFetched();
            int count = (int)Math.Min(limit.Records, records.Count);
            foreach (SharedRecord record in records.Take(count))
            {
                if (await selection.ReadAsync(PrintedRecord.Of(record)) is { } selected)
                    printer.Print(selected);
                if (printer.IsFull)
                    printer.FlushTo(output);
            }

            printer.FlushTo(output);
            // .NET ignores a write to a closed pipe, so the reader may have received only some of the records.
            bool isWritten = StandardOutput.IsOpen;
            for (int i = 0; i < records.Count; i++)
                consumer.Acknowledge(records[i], isWritten && i < count ? Acknowledgement.Accept : Acknowledgement.Release);
            limit.Records -= count;
        }

        await consumer.CommitAsync(CancellationToken.None);
        // A reader that has left, such as head, has got what it wanted.
        return !limit.IsReached && StandardOutput.IsOpen ? ExitCode.Interrupted
            : selection.HasFailed ? ExitCode.Failure
            : ExitCode.Success;
    }

    private async Task<IReadOnlyList<SharedRecord>> PollAsync()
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
