using Moldau.Broker.Partitions;
using Moldau.Broker.Scheduling;
using Moldau.Metadata.Configuration;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Protocol.Transport;
using Moldau.Storage;
using Moldau.Storage.Repairs;

namespace Moldau.Broker.Recovery.Tails;

/// <summary>
/// Asks the other replicas whether they continue some logs, and appends what they have more. One loop decides everything; only the requests
/// run beside it. Runs once.
/// </summary>
/// <param name="node">What the node provides.</param>
/// <param name="tails">The logs.</param>
/// <param name="sources">The brokers with their other replicas.</param>
/// <param name="isDamaged">Whether this node has found damage, and therefore waits longer for all replicas.</param>
internal sealed class TailComparison(TailServices node, IReadOnlyList<LogTail> tails, IReadOnlyList<TailSource> sources, bool isDamaged)
{
    /// <summary>How long the other replicas are waited for once a majority of each partition has answered.</summary>
    public static readonly TimeSpan ShortWait = TimeSpan.FromSeconds(1);

    /// <summary>How long replicas are waited for at most. Copying and flushing may each take as long again.</summary>
    public static readonly TimeSpan LongWait = TimeSpan.FromSeconds(15);

    /// <summary>The bytes that are copied at most. Far more than the frame or the batches that look like a torn tail.</summary>
    public const long CopiedBytesMax = 256 * 1024 * 1024;

    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(100),
        SilentWait = TimeSpan.FromMilliseconds(500);

    private readonly DirectoryThreads threads = new(node.Scheduler);
    private readonly List<LogTail> open = [.. tails];
    private readonly HashSet<LogTail> grown = [];
    private long began;
    private volatile TaskCompletionSource wake = new();
    private TimeSpan majoritySince = TimeSpan.MaxValue;
    private bool hasReportedWait;

    /// <summary>Gets the bytes that were copied.</summary>
    public long CopiedBytes { get; private set; }

    /// <summary>Gets the number of logs that got records.</summary>
    public int GrownLogs => grown.Count;

    /// <summary>Gets the logs that lack records of another replica, with the reason.</summary>
    public List<(PartitionLog Log, string Reason)> Lacking { get; } = [];

    // The controller fences a broker that seems gone after a third of its session. It would then lose its place in the ISR to
    // replicas that may never return.
    private TimeSpan Patience =>
        TimeSpan.FromMilliseconds(Math.Min(LongWait.TotalMilliseconds, node.Options.Values.Get(NodeKeys.BrokerSessionTimeoutMs) / 6.0));

    private TimeSpan Elapsed => node.Scheduler.Time.GetElapsedTime(began);

    /// <summary>Compares the logs, and completes when the copied records are flushed.</summary>
    public async Task RunAsync(CancellationToken cancellation)
    {
        began = node.Scheduler.Time.GetTimestamp();
        while (open.Count > 0)
        {
            wake = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            foreach (TailSource source in sources)
            {
                if (source.TakeAnswer() is { Results: not null } answer)
                    await ApplyAsync(source, answer);
            }

            open.RemoveAll(static tail => tail.Open.Count == 0);
            GiveUpIfLate();
            foreach (TailSource source in sources.Where(static each => !each.IsBusy))
                Ask(source);
            if (open.Count > 0)
                await wake.Task.EndsWithinAsync(Tick, node.Scheduler);
            cancellation.ThrowIfCancellationRequested();
        }

        await FlushAsync(cancellation);
    }

    private void Ask(TailSource source)
    {
        // A broker whose turn has not come counts for the majority too.
        if (!source.HasAnswered && IsAwaited(source))
            source.Probe(() => wake.TrySetResult());
        if (source.HasAnswered && open.FindAll(tail => tail.IsDue(source.Broker)) is { Count: > 0 } due)
            source.Ask([.. due], () => wake.TrySetResult());
    }

    private bool IsAwaited(TailSource source) => open.Exists(tail => tail.Open.Contains(source.Broker));

    private async Task ApplyAsync(TailSource source, TailAnswer answer)
    {
        bool hadRoom = Array.TrueForAll(answer.Results!, static result => result.Records.IsEmpty),
            isKafka = node.Metadata.Image.Cluster.Broker(source.Broker) is { IsMoldau: false };
        List<(LogTail Tail, Task<string?> Failure)> appends = [];
        foreach ((LogTail tail, ReplicaRange range, ReplicaRecords result) in answer.Tails.Zip(answer.Ranges, answer.Results!))
        {
            // Another broker may have continued the log since the request.
            if (!tail.Open.Contains(source.Broker) || range != tail.Next)
                continue;
            // Apache Kafka does not name the leader, and answers only when it is registered.
            ReplicaRecords read = isKafka && tail.Leader == source.Broker ? result with { LeadsIn = tail.Epoch } : result;
            // Each of the two may have what the other has lost.
            bool isAtEnd = hadRoom && read is { Error: ErrorCode.None, Divergence: null, LeadsIn: null };
            if ((isAtEnd || read.Error == ErrorCode.CorruptMessage) && tail.Log.FindBehindHole() is { IsEmpty: false } own)
                read = read with { Error = ErrorCode.None, Records = own };
            if (Settle(source, tail, read, tail.Judge(source.Broker, read, hadRoom)))
                appends.Add((tail, AppendAsync(tail, read.Records)));
        }

        foreach ((LogTail tail, Task<string?> append) in appends)
        {
            if (await append is { } failure)
                GiveUp(tail, $"the records of broker {source.Broker} cannot be appended: {failure}");
            else
                tail.Grown();
        }
    }

    // Returns whether the records are to be appended.
    private bool Settle(TailSource source, LogTail tail, in ReplicaRecords read, TailVerdict verdict)
    {
        if (read.Error == ErrorCode.CorruptMessage)
            tail.Postpone(source.Broker);
        switch (verdict)
        {
            case TailVerdict.Append when CopiedBytes < CopiedBytesMax && Elapsed < 2 * LongWait:
                CopiedBytes += read.Records.Length;
                grown.Add(tail);
                return true;
            case TailVerdict.Append:
                GiveUp(tail, $"broker {source.Broker} has more records than are copied at a start");
                break;
            case TailVerdict.Lacking:
                tail.Close(source.Broker);
                Lacking.Add((tail.Log, $"broker {source.Broker} has later records, but not the next ones"));
                break;
            case TailVerdict.Complete:
                tail.CloseAll();
                break;
            case TailVerdict.Nothing:
                tail.Close(source.Broker);
                break;
            case TailVerdict.Open when read.Error != ErrorCode.None:
                source.Refused(tail, read.Error);
                break;
        }

        return false;
    }

    private void GiveUp(LogTail tail, string reason)
    {
        tail.CloseAll();
        Lacking.Add((tail.Log, reason));
    }

    // Returns why the records were not appended, or null.
    private async Task<string?> AppendAsync(LogTail tail, ReadOnlyMemory<byte> records)
    {
        // Leaders of later epochs have not counted on this replica.
        Invariant.That(!records.IsEmpty && new RecordBatchHeader(records.Span).LeaderEpoch <= tail.Epoch);
        AppendResult result = default;
        try
        {
            await threads.RunAsync(tail.Log.Directory.Path, () => result = tail.Log.AppendAsFollower(records, tail.Epoch));
            return result.Error == ErrorCode.None ? null : result.Error.KafkaName();
        }
        catch (IOException damaged) when (damaged is RecordFormatException or UnexpectedAppendOffsetException)
        {
            return damaged.Message;
        }
    }

    // Brokers are left out for the logs about which they give no answer, or an error. After that it may be the turn of others.
    private void GiveUpIfLate()
    {
        TimeSpan now = Elapsed;
        if (majoritySince > now && open.TrueForAll(tail => tail.HasMajority(HasAnswered)))
            majoritySince = now;
        TimeSpan limit =
            isDamaged ? LongWait
            : majoritySince > Patience - ShortWait ? Patience
            : majoritySince + ShortWait;
        if (now < SilentWait && now < limit)
            return;
        TailSource[] late = [.. sources.Where(source => open.Exists(tail => IsLate(source, tail)))];
        if (late.Length == 0 || (now < limit && hasReportedWait))
            return;
        string brokers = string.Join("; ", late.Select(static source => $"broker {source.Broker}: {source.Problem ?? "no answer"}"));
        int logs = open.Count(tail => Array.Exists(late, source => IsLate(source, tail)));
        if (now < limit)
        {
            hasReportedWait = true;
            node.Logger.TailsAwaited(logs, (long)(limit - now).TotalMilliseconds, brokers);
            return;
        }

        node.Logger.TailsNotCompared(logs, brokers);
        foreach (TailSource source in late)
            open.FindAll(tail => IsLate(source, tail)).ForEach(tail => tail.Close(source.Broker));
        open.RemoveAll(static tail => tail.Open.Count == 0);

        bool IsLate(TailSource source, LogTail tail) => tail.Open.Contains(source.Broker) && (source.Fails(tail) || now >= 2 * LongWait);
    }

    private bool HasAnswered(int broker) => sources.Any(source => source.Broker == broker && source.HasAnswered);

    private async Task FlushAsync(CancellationToken cancellation)
    {
        List<PartitionLog> unflushed = [.. tails.Where(grown.Contains).Select(static tail => tail.Log)];
        unflushed.ForEach(static log => log.RequestFlush());
        for (TimeSpan limit = Elapsed + LongWait; unflushed.Count > 0 && Elapsed < limit; )
        {
            await node.Scheduler.Delay(Tick / 10, cancellation);
            unflushed.RemoveAll(static log => log.FlushedOffset >= log.LogEndOffset);
        }

        Lacking.AddRange(unflushed.Select(static log => (log, "the copied records were not flushed in time")));
    }
}
