using System.Text;
using System.Text.Json.Nodes;
using Moldau.Client;
using Moldau.Client.Producing;
using Moldau.Operations.Formats;
using Moldau.Output;
using Moldau.Protocol;

namespace Moldau.Commands.Records;

/// <summary>
/// Sends the lines of a stream as records. Every line that is read is either delivered or reported with its number. The first signal stops
/// reading, but lines that were read are still delivered.
/// </summary>
internal sealed class ProduceRun(Session session, ProducerOptions options, string topic, ILineParser parser, InputWarnings warnings)
{
    /// <summary>The maximum number of deliveries in progress. Bounds the memory and the delay until a failure is noticed.</summary>
    private const int PendingMax = 10_000;

    private const int LinesPerProgressUpdate = 1024;

    private readonly Queue<(long Line, Delivery Delivery)> pending = new();
    private readonly FailedLines failures = new();
    private readonly ExpiryWarning expiry = new(session.Admin, topic, session.Time);
    private long records;
    private long bytes;
    private Stop? stop;
    private bool isAborted;

    public async Task<int> RunAsync(LineReader lines, long length)
    {
        long start = session.Time.GetTimestamp();
        var progress = new ProgressLine(
            "sending",
            length > 0 && Terminal.IsInteractive && !session.Json ? Console.Error : null,
            session.Time
        );
        void Show() => progress.Show(lines.BytesRead, length, $"{lines.BytesRead / 1048576} of {length / 1048576} MiB");
        // Each failure is reported with its line.
        await using (var producer = new Producer(session.Client, options with { ThrowOnUnobservedFailures = false }))
        {
            await using ITimer watch = new RetryWatch(producer).Start(session.Time);
            if (options.TransactionalId is null)
                await SendAllAsync(producer, record => producer.EnqueueAsync(record), lines, Show);
            else
                await SendInTransactionAsync(producer, lines, Show);
        }

        progress.End();
        failures.Flush();
        Report(session.Time.GetElapsedTime(start));
        return failures.Count > 0 || stop is { IsInterruption: false } ? ExitCode.Failure
            : stop is not null ? ExitCode.Interrupted
            : ExitCode.Success;
    }

    private async Task SendAllAsync(Producer producer, Func<ProducerRecord, ValueTask<Delivery>> send, LineReader lines, Action progress)
    {
        await SendAsync(send, lines, progress);
        await producer.FlushAsync();
        while (pending.Count > 0)
            await CompleteOldestAsync();
    }

    // All lines or none: any failure aborts the transaction, and so does a signal.
    private async Task SendInTransactionAsync(Producer producer, LineReader lines, Action progress)
    {
        await using Transaction transaction = await producer.BeginTransactionAsync(cancellation: session.Cancellation);
        await SendAllAsync(producer, record => transaction.EnqueueAsync(record), lines, progress);
        if (failures.Count == 0 && stop is null)
        {
            await transaction.CommitAsync();
            return;
        }

        isAborted = true;
        (records, bytes) = (0, 0);
    }

    private async Task SendAsync(Func<ProducerRecord, ValueTask<Delivery>> send, LineReader lines, Action progress)
    {
        for (long number = 1; await NextAsync(lines, number) is { } line; number++)
        {
            warnings.Line = number;
            try
            {
                ProducerRecord record = parser.Parse(line);
                pending.Enqueue((number, await send(record)));
                bytes += line.Length;
                if (await expiry.FindAsync(record.Timestamp) is { } warning)
                    Terminal.Warning($"line {number}: {warning}");
            }
            catch (InvalidLineException) when (!lines.IsWhole && line.Span.Trim(" \t\r"u8).IsEmpty)
            {
                // Editors leave blank lines. They are records only in a format that has empty ones.
            }
            catch (InvalidLineException e)
            {
                stop = new Stop(number, $"line {number}: {e.Message}");
            }
            catch (KafkaException e) when (IsCausedByRecord(e.Code))
            {
                failures.Add(number, e.Message);
            }
            catch (KafkaException e)
            {
                stop = new Stop(number, e.Message);
            }

            while (pending.Count > PendingMax || (pending.Count > 0 && pending.Peek().Delivery.IsCompleted))
                await CompleteOldestAsync(number + 1);
            if (stop is not null)
                return;
            if (number % LinesPerProgressUpdate == 0)
                progress();
        }
    }

    private async ValueTask<ReadOnlyMemory<byte>?> NextAsync(LineReader lines, long number)
    {
        try
        {
            session.Cancellation.ThrowIfCancellationRequested();
            return await lines.ReadAsync(session.Cancellation);
        }
        catch (OperationCanceledException)
        {
            stop = new Stop(number, "interrupted") { IsInterruption = true };
            return null;
        }
        catch (DecoderFallbackException)
        {
            stop = new Stop(
                number,
                $"line {number} cannot be read: the input begins like UTF-16, but is something else. --raw sends it as it is"
            );
            return null;
        }
        catch (IOException e)
        {
            // For example a line that exceeds the maximum length.
            stop = new Stop(number, $"line {number} cannot be read: {e.Message}");
            return null;
        }
    }

    // Waits for the oldest delivery. An error that is not caused by the record itself would affect the following records too, so reading
    // stops before the next line.
    private async Task CompleteOldestAsync(long? nextLine = null)
    {
        (long line, Delivery delivery) = pending.Dequeue();
        try
        {
            await delivery;
            records++;
        }
        catch (KafkaException e)
        {
            failures.Add(line, e.Message);
            if (nextLine is { } unread && !IsCausedByRecord(e.Code))
                stop ??= new Stop(unread, e.Message);
        }
    }

    private static bool IsCausedByRecord(ErrorCode code) =>
        code is ErrorCode.MessageTooLarge or ErrorCode.RecordListTooLarge or ErrorCode.InvalidRecord or ErrorCode.InvalidTimestamp;

    private void Report(TimeSpan took)
    {
        if (session.Json)
        {
            JsonText.Write(
                new JsonObject
                {
                    ["records"] = records,
                    ["bytes"] = bytes,
                    ["failed"] = failures.Count,
                    ["error"] = stop?.Reason ?? failures.FirstReason,
                    ["nextLine"] = isAborted ? 1 : stop?.Line,
                    ["milliseconds"] = (long)took.TotalMilliseconds,
                }
            );
            return;
        }

        if (isAborted)
            Terminal.Error($"{(stop is null ? "" : $"{stop.Reason}. ")}The transaction was aborted: no line takes effect");
        else if (stop is { Line: 1 })
            Terminal.Error(stop.Reason);
        else if (stop is { } at)
            Terminal.Error(
                $"{at.Reason}. {Numbers.Count(records, "record")} from the lines before line {at.Line} {(records == 1 ? "was" : "were")} delivered, none from later lines. To resume, start at line {at.Line} (tail -n +{at.Line})"
            );
        if (Terminal.IsInteractive)
            Console.Error.WriteLine(
                $"{Numbers.Count(records, "record")}, {Numbers.Count(bytes, "byte")} delivered to {topic} in {took.TotalSeconds:0.00} s"
            );
    }

    /// <summary>Describes why reading stopped early.</summary>
    /// <param name="Line">The first line that was not sent.</param>
    /// <param name="Reason">The error.</param>
    private sealed record Stop(long Line, string Reason)
    {
        /// <summary>Gets whether a signal has stopped the command.</summary>
        public bool IsInterruption { get; init; }
    }
}
