using Moldau.Client;
using Moldau.Client.Consuming;
using Moldau.Output;

namespace Moldau.KafkaTools;

/// <summary>Prints records until a limit, a timeout or a signal. Commits only the offsets of records that reached the output.</summary>
internal sealed class ConsoleConsumerRun(ToolLine line, Consumer consumer, ConsoleFormatter formatter, bool commits)
{
    private const long PollMsMax = 1000;

    private readonly long countMax = line.Number<long>("max-messages") is { } limit and not -1 ? limit : long.MaxValue;
    private readonly long timeoutMs = line.Number<long>("timeout-ms") is { } given and >= 0 ? given : long.MaxValue;
    private long count;

    public async Task RunAsync(CancellationToken cancellation)
    {
        await using var output = new BufferedStream(Console.OpenStandardOutput(), 64 * 1024);
        try
        {
            while (count < countMax && await ReceiveAsync(cancellation) is { } records)
                Print(records, output);
        }
        finally
        {
            await CommitAsync();
            Console.Error.WriteLine($"Processed a total of {count} messages");
        }
    }

    /// <summary>Returns the next records, or null at the end. As in Kafka, a failed poll ends the run without changing the exit code.</summary>
    private async Task<IReadOnlyList<ConsumedRecord>?> ReceiveAsync(CancellationToken cancellation)
    {
        long start = ToolCluster.Time.GetTimestamp(),
            leftMs = timeoutMs;
        try
        {
            while (StandardOutput.IsOpen && !cancellation.IsCancellationRequested)
            {
                if (
                    await consumer.PollAsync(TimeSpan.FromMilliseconds(Math.Min(leftMs, PollMsMax)), cancellation) is { Count: > 0 } records
                )
                    return records;
                leftMs = timeoutMs - (long)ToolCluster.Time.GetElapsedTime(start).TotalMilliseconds;
                if (leftMs <= 0)
                    throw new KafkaTimeoutException($"no record arrived within {timeoutMs} ms");
            }
        }
        catch (KafkaException e)
        {
            JavaException.Of(e).Report("Error processing message, terminating consumer process:");
        }
        catch (OperationCanceledException) when (cancellation.IsCancellationRequested)
        {
            // Ctrl+C is the usual way to end the run.
        }

        return null;
    }

    private void Print(IReadOnlyList<ConsumedRecord> records, Stream output)
    {
        int delivered = 0;
        try
        {
            int written = 0;
            JavaException? failure = null;
            while (written < records.Count && count < countMax && (failure = Write(records[written], output)) is null)
                written++;
            output.Flush();
            delivered = StandardOutput.IsOpen ? written : 0;
            if (failure is not null)
                throw failure;
        }
        finally
        {
            foreach (ConsumedRecord first in records.Skip(delivered).DistinctBy(static record => record.Partition))
                consumer.Seek(first.Partition, first.Offset);
        }
    }

    /// <summary>Writes a record. Returns the failure that ends the run, if any.</summary>
    private JavaException? Write(ConsumedRecord record, Stream output)
    {
        count++;
        try
        {
            formatter.Write(record, output);
        }
        catch (JavaException e)
        {
            if (!line.Has("skip-message-on-error"))
                return e;
            e.Report($"Error processing message, skipping offset {record.Offset} of {record.Partition}:");
        }

        return null;
    }

    private async Task CommitAsync()
    {
        try
        {
            if (commits && consumer.Assignment.Count > 0)
                await consumer.CommitAsync();
        }
        catch (KafkaException e)
        {
            JavaException.Of(e).Report("The last offsets were not committed, so the group will read their records again:");
        }
    }
}
