using Moldau.Broker.Configuration;
using Moldau.Broker.Partitions;
using Moldau.Broker.Recovery.Sources;
using Moldau.Broker.Replication;
using Moldau.Broker.Scheduling;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Replication;
using Moldau.Replication.Tails;
using Moldau.Runtime;
using Moldau.Storage;
using Moldau.Storage.Epochs;
using Moldau.Storage.Recovery;
using Moldau.Storage.Repairs;

namespace Moldau.Broker.Recovery.Tails;

/// <summary>Appends to one log what its other replicas have beyond its end. The range is open until each of them has no more.</summary>
/// <param name="node">What the node provides.</param>
/// <param name="tail">The log, with the rules for the answers.</param>
/// <param name="limits">The limits for all logs.</param>
/// <param name="threads">Runs the appends.</param>
/// <param name="failed">Called with a broker that gives no answer, which it may leave out.</param>
internal sealed class TailTarget(TailServices node, LogTail tail, TailLimits limits, DirectoryThreads threads, Action<BrokerProblem> failed)
    : ICopyTarget
{
    private static readonly TimeSpan Turn = TimeSpan.FromMilliseconds(100);

    private readonly Dictionary<int, (ReplicaRange Range, Task<ReplicaRecords?> Answer)> asked = [];

    // The epochs that an eligible replica has for the damaged end.
    private readonly List<EpochStart> offeredEpochs = [];

    // The last answer of each broker. Its log start is judged when this log is complete.
    private readonly Dictionary<int, ReplicaRecords> answers = [];

    // Whether all records are from one broker, which has kept the tombstones that they need.
    private bool isFreshCopy = tail.Log.LogEndOffset == tail.Log.LogStartOffset;
    private int offeredBy = -1;
    private bool isOfferUncompared;

    /// <inheritdoc/>
    public (long Offset, long End)? Wanted => tail.Open.Count > 0 ? (tail.Log.LogEndOffset.Value, long.MaxValue) : null;

    /// <summary>Gets the log.</summary>
    public LogTail Tail => tail;

    /// <summary>Gets whether the log has got records.</summary>
    public bool HasGrown { get; private set; }

    /// <summary>Returns a broker as a source for this log.</summary>
    public RangeSource SourceOn(TailSource source) =>
        new($"broker {source.Broker}", (_, _, cancellation) => ReadAsync(source, cancellation));

    /// <inheritdoc/>
    public async Task<RepairRead> OfferAsync(long offset, RepairRead read)
    {
        if (read.Outcome != RepairOutcome.Read)
            return read;
        if (!limits.TryCopy(read.Batches.Length))
        {
            tail.IsUncompared = true;
            return GiveUp($"broker {offeredBy} has more records than are copied at a start");
        }

        HasGrown = true;
        if (await AppendAsync(read.Batches) is { } failure)
            return GiveUp($"the records of broker {offeredBy} cannot be appended: {failure}");
        tail.Grown();
        return read;
    }

    /// <summary>Deletes the records that the other replicas have deleted, and returns whether there were any. Not yet durably.</summary>
    public bool TryTakeStart()
    {
        PartitionLog log = tail.Log;
        long start = answers
            .Where(each => tail.CountsStartOf(each.Key, each.Value))
            .Select(static each => each.Value.LogStart)
            .Append(0)
            .Max();
        if (start <= log.LogStartOffset || node.Uncompared.Includes(log.TopicId, log.Partition.Partition))
            return false;
        node.Logger.TailStartTaken(log.Partition.ToString(), start);
        // Only committed records are deleted.
        return log.SetHighWatermark((Offset)Math.Max(log.HighWatermark, start)) && log.DeleteRecords((Offset)start) == ErrorCode.None;
    }

    private async Task<RepairRead> ReadAsync(TailSource source, CancellationToken cancellation)
    {
        while (tail.IsDue(source.Broker))
        {
            ReplicaRange next = tail.NextOf(source.Broker);
            if (!asked.Remove(source.Broker, out var question) || question.Range != next)
                question = (next, source.AskAsync(next, limits, cancellation));
            // A broker that hangs must not keep the others of its rank from being asked.
            if (!await question.Answer.EndsWithinAsync(Turn, node.Scheduler))
            {
                asked[source.Broker] = question;
                // The time that is left is for copying from one that has answered.
                return limits.Elapsed >= TailLimits.LongWait && tail.HoldsUpAnswer(source.Broker)
                    ? Failed(new BrokerProblem(source.Broker, "no answer in time"))
                    : RepairRead.Unreachable("it has not answered yet");
            }

            if (await question.Answer is not { } answer)
                return Failed(source.Problem ?? new BrokerProblem(source.Broker, "no answer in time"));
            (TailVerdict verdict, ReplicaRecords read) = await JudgeAsync(source.Broker, next.From, answer);
            // An outdated replica is asked again after the others.
            if (!tail.IsDue(source.Broker))
                break;
            if (verdict.Action == TailAction.Append)
                verdict = verdict with { Action = await CheckHistoryAsync(source, read, cancellation) };
            if (CarryOut(verdict, source, read) is { } result)
                return result;
        }

        return tail.Open.Contains(source.Broker) ? RepairRead.Unreachable("it is not its turn") : RepairRead.Absent("it has no more");
    }

    private async Task<(TailVerdict, ReplicaRecords)> JudgeAsync(int broker, long from, ReplicaRecords answer)
    {
        bool beginsLater = TailDecision.BeginsLater(tail.Facts, tail.AnswerOf(broker, from, answer));
        ReplicaRecords read = beginsLater ? answer : await CompleteAsync(answer, broker);
        TailVerdict verdict = tail.Judge(broker, tail.AnswerOf(broker, from, read));
        if (beginsLater)
            return (verdict, read);
        if (read.Error == ErrorCode.CorruptMessage)
            tail.Postpone(broker);
        if (read.LogStart >= 0)
            answers[broker] = read with { Records = default };
        bool isCompacted = verdict.Action == TailAction.ReportLack && await TryAllowGapsAsync(read.Records, broker);
        return (isCompacted ? verdict with { Action = TailAction.Append } : verdict, read);
    }

    // Records that fit by their offsets are appended only if those before them are the same in both logs.
    private async Task<TailAction> CheckHistoryAsync(TailSource source, ReplicaRecords read, CancellationToken cancellation)
    {
        if (tail.TakesEpochs && await ReadEpochsAsync(source, read.Records, cancellation) is not TailAction.Append and var action)
            return action;
        if (offeredBy == source.Broker || !await IsOtherHistoryAsync(source, read.IsUncompared is true, cancellation))
            return TailAction.Append;
        answers.Remove(source.Broker);
        return TailAction.Skip;
    }

    // Returns null if the broker's turn goes on, or it has no more.
    private RepairRead? CarryOut(TailVerdict verdict, TailSource source, in ReplicaRecords read)
    {
        switch (verdict.Action)
        {
            case TailAction.Append:
                (isFreshCopy, offeredBy, isOfferUncompared) = (IsFreshCopyOf(source.Broker), source.Broker, read.IsUncompared is true);
                return RepairRead.Of(read.Records);
            case TailAction.Skip:
                tail.Close(source.Broker);
                break;
            case TailAction.ReportLack:
                tail.Lack ??= $"broker {source.Broker} {verdict.Reason}";
                tail.Close(source.Broker);
                break;
            case TailAction.Finish:
                tail.CloseAll();
                break;
            case TailAction.AskAgain or TailAction.AskWithoutEpoch when read.Error != ErrorCode.None:
                return Failed(source.Problem = new BrokerProblem(source.Broker, $"{read.Error.KafkaName()} for {tail.Log.Partition}"));
            case TailAction.AskAgain or TailAction.AskWithoutEpoch when limits.IsTimeOver:
                return Failed(new BrokerProblem(source.Broker, "its responses had no room for the records"));
        }

        return null;
    }

    // As a follower does. The log needs the settings of its topic, or its gaps would be damage.
    private async Task<bool> TryAllowGapsAsync(ReadOnlyMemory<byte> records, int broker)
    {
        if (records.IsEmpty || new RecordBatchHeader(records.Span).BaseOffset < tail.Log.LogEndOffset)
            return false;
        if (new TopicSettings(node.DynamicConfig).Of(node.Metadata.Image, tail.Log.Partition.Topic).Log is not { Compact: true } config)
            return false;
        tail.Log.Config = config;
        return IsFreshCopyOf(broker) || !await Truncations.MayMissDeletionsAsync(tail.Log, node.Scheduler);
    }

    // Asks where the epochs of a replica begin among the damaged records, from that of its next batch down to the last proven one.
    private async Task<TailAction> ReadEpochsAsync(TailSource source, ReadOnlyMemory<byte> next, CancellationToken cancellation)
    {
        long from = tail.ProvenEnd;
        LeaderEpoch proven = tail.EpochBefore(from),
            epoch = new RecordBatchHeader(next.Span).LeaderEpoch;
        offeredEpochs.Clear();
        // Each earlier epoch ends before this offset, so that the answer is a divergence which says where.
        ReplicaRange question = tail.NextOf(source.Broker) with { From = new RecordBatchHeader(next.Span).BaseOffset + 1 };
        for (long later = long.MaxValue; epoch > proven; )
        {
            var start = new EpochStart(LeaderEpoch.None, from);
            if (epoch > 0)
            {
                ReplicaRecords? reply = await source.AskAsync(question with { LastEpoch = epoch - 1 }, limits, cancellation);
                if (reply?.Divergence is not { } end)
                    return reply?.Error is ErrorCode.None or ErrorCode.OffsetOutOfRange ? TailAction.Skip : TailAction.AskAgain;
                start = end;
            }

            // A replica that has no earlier epoch names the start of its first one again.
            if (start.StartOffset >= later)
                return TailAction.Append;
            if (start.StartOffset < from && proven != LeaderEpoch.None)
                return TailAction.Skip;
            if (start.StartOffset < tail.Log.LogEndOffset)
                offeredEpochs.Insert(0, new EpochStart(epoch, Math.Max(start.StartOffset, from)));
            (epoch, later) = (start.Epoch, start.StartOffset);
        }

        return epoch == proven ? TailAction.Append : TailAction.Skip;
    }

    private bool IsFreshCopyOf(int broker) => isFreshCopy && (!HasGrown || broker == offeredBy);

    // Its records would make both logs end alike, and hide that they differ (docs/design/damage.md#two-histories). Without proof, they may
    // be acknowledged ones.
    private async Task<bool> IsOtherHistoryAsync(TailSource source, bool isUncompared, CancellationToken cancellation)
    {
        PartitionLog log = tail.Log;
        LastBatch? last = await LastBatch.ReadAsync(log, threads);
        while (last is not null && !limits.IsTimeOver && await source.AskAsync(last.Range, limits, cancellation) is { } answer)
        {
            HistoryVerdict verdict = last.Judge(answer);
            if (verdict is HistoryVerdict.Same or HistoryVerdict.Other)
                return verdict == HistoryVerdict.Other;
            if (verdict == HistoryVerdict.Unknown || answer.Error != ErrorCode.None)
                break;
        }

        if ((isUncompared || node.Uncompared.Includes(log.TopicId, log.Partition.Partition)) && log.LogEndOffset > log.LocalStartOffset)
            node.Logger.HistoryNotCompared(log.Partition.ToString(), "this broker", source.Broker);
        return false;
    }

    private async Task<ReplicaRecords> CompleteAsync(ReplicaRecords read, int broker)
    {
        // Apache Kafka does not name the leader, and answers only when it is registered.
        if (tail.Registration.Leader == broker && node.Metadata.Image.Cluster.Broker(broker) is { IsMoldau: false })
            read = read with { LeadsIn = tail.Epoch };
        read = tail.WithDivergenceAtStart(read);
        // Each of the two may have what the other has lost.
        bool isAtEnd = read is { HadRoom: true, Error: ErrorCode.None, Divergence: null, LeadsIn: null };
        (PartitionLog log, ReadOnlyMemory<byte> own) = (tail.Log, default);
        if (log.HasBehindHole() && (isAtEnd || read.Error == ErrorCode.CorruptMessage))
            await threads.RunAsync(log.Directory.Path, () => own = log.ReadBehindHole(log.LogEndOffset, tail.LastEpoch));
        return own.IsEmpty ? read : read with { Error = ErrorCode.None, Records = own };
    }

    // After a broker is left out, it may be the turn of others.
    private RepairRead Failed(BrokerProblem problem)
    {
        failed(problem);
        return RepairRead.Unreachable(problem.Text);
    }

    private RepairRead GiveUp(string reason)
    {
        tail.CloseAll();
        tail.Lack ??= reason;
        return RepairRead.Absent(reason);
    }

    // Returns why the records were not appended, or null.
    private async Task<string?> AppendAsync(ReadOnlyMemory<byte> records)
    {
        // Leaders of later epochs have not counted on this replica.
        Invariant.That(!records.IsEmpty && new RecordBatchHeader(records.Span).LeaderEpoch <= tail.Epoch);
        AppendResult result = default;
        try
        {
            if (isOfferUncompared)
                await node.Uncompared.MarkAsync(tail.Log);
            // Durable before the records, or a crash could let the repair put another history in front of them.
            if (tail.TakesEpochs)
                await threads.RunAsync(tail.Log.Directory.Path, () => tail.Log.ReplaceEpochs(tail.ProvenEnd, offeredEpochs));
            await threads.RunAsync(tail.Log.Directory.Path, () => result = tail.Log.AppendAsFollower(records, tail.Epoch));
            return result.Error == ErrorCode.None ? null : result.Error.KafkaName();
        }
        catch (IOException failure)
        {
            return failure.Message;
        }
    }
}
