using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Moldau.Broker.Partitions;
using Moldau.Broker.Publishing;
using Moldau.Broker.Requests;
using Moldau.Broker.Requests.Pipeline;
using Moldau.Broker.Scheduling;
using Moldau.Metadata;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Protocol.Compression;
using Moldau.Protocol.Messages;
using Moldau.Replication;
using Moldau.Runtime;
using Moldau.Security;
using Moldau.Storage;

namespace Moldau.Broker.Handlers;

/// <summary>Produce (key 0, v3-13): appends one batch to each partition in the request.</summary>
/// <remarks>
/// The response depends on <c>Acks</c>. 0: no response; after an error the connection is closed. 1: response after the append. All (-1):
/// response when the high watermark has passed the records, which with a single replica means that they are flushed
/// (docs/design/replication.md#commits). v0 is advertised although v0-2 are not supported, because librdkafka 2.0 would stop compressing.
/// v8 has record errors (KIP-467), v10 the current leader (KIP-951), v13 topic ids (KIP-516).
/// Errors: those of an append to an <see cref="IPartition"/>, INVALID_REQUIRED_ACKS, UNKNOWN_TOPIC_OR_PARTITION, UNKNOWN_TOPIC_ID,
/// INVALID_TOPIC_EXCEPTION, INVALID_RECORD (also by <see cref="ProduceSchemas"/>), POLICY_VIOLATION (a mirror topic), NOT_LEADER_OR_FOLLOWER,
/// NOT_ENOUGH_REPLICAS, NOT_ENOUGH_REPLICAS_AFTER_APPEND, REQUEST_TIMED_OUT, TOPIC_AUTHORIZATION_FAILED, and for transactions those of
/// <see cref="ProduceVerification"/>.
/// </remarks>
/// <param name="partitions">The partitions of this node.</param>
/// <param name="metadata">The published metadata.</param>
/// <param name="purgatory">Where requests wait for the commit of their records.</param>
/// <param name="scheduler">Runs appends that may block.</param>
/// <param name="verification">Verifies transactions; null if the node has no coordinators, and refuses transactions.</param>
/// <param name="outcomes">Records refused batches; null: nothing does.</param>
/// <param name="schemaSource">Returns the schemas for topics with validation; null, or a result of null: their records are refused.</param>
internal sealed class ProduceHandler(
    PartitionFinder partitions,
    MetadataCache metadata,
    Purgatory purgatory,
    IScheduler scheduler,
    ProduceVerification? verification = null,
    RequestOutcomes? outcomes = null,
    Func<ISchemaSource?>? schemaSource = null
) : ApiHandler<ProduceRequest, ProduceResponse>(ApiKey.Produce, 3, 13)
{
    private const string AdminClientId = "__admin_client";
    private const short FirstVersionWithLeader = 10,
        FirstVersionWithTopicIds = 13;

    /// <summary>Maximum number of topics and partitions in a request whose context is pooled, and so keeps their objects.</summary>
    private const int PooledElements = 8192;

    private readonly AppendThreads threads = new(partitions, scheduler);
    private readonly ProduceSchemas schemas = new(schemaSource ?? (static () => null));

    public override short AdvertisedMinVersion => 0;

    public override bool HoldsFrame => true;

    // Sizes do not tell: the frame includes records, and empty topics or acks=0 add nothing to the response.
    private static void LimitRetention(Context context)
    {
        int elements = 0;
        foreach (ProduceRequest.TopicProduceData topic in context.Request.TopicData)
            elements += 1 + topic.PartitionData.Count;
        if (elements > PooledElements)
            context.KeepOutOfPool();
    }

    [AsyncMethodBuilder(typeof(LoopTaskBuilder))]
    protected internal override async ValueTask HandleAsync(Context context)
    {
        PendingAppends pending = context.Scratch as PendingAppends ?? new PendingAppends();
        context.Scratch = pending;
        pending.Clear();
        LimitRetention(context);
        if (context.Request.TransactionalId is { } transactionalId)
            context.Connection.Usage?.Uses(transactionalId);
        if (context.Request.TransactionalId is not null && verification is not null)
            pending.Verified = await verification.VerifyAsync(context);
        if (threads.IsSlowToValidate(context.Request, context.Version >= FirstVersionWithTopicIds))
        {
            List<PostponedAppend> all = [];
            AppendAll(context, pending, all);
            await AppendDelayedAsync(context, pending, all);
        }
        else
        {
            using (DecompressionLimit.Enter(DecompressionMemory.UnleasedBytes))
                AppendAll(context, pending);
            if (pending.Postponed is { } postponed)
                await AppendDelayedAsync(context, pending, postponed);
        }

        // The order of appends is settled, and the frame is free. The connection reads its next request while this one waits for the flush,
        // unless an Apache Kafka broker has to recognise what is repeated.
        bool isAlone = context.Request.Acks == -1 && pending.HasKafkaReplica;
        if (isAlone)
            context.Connection.HoldNextRequest();
        context.AllowNextRequest();
        if (context.Request.Acks == 0)
        {
            context.SendsNoAnswer = true;
            context.ClosesConnection = pending.HasFailure;
            return;
        }

        if (context.Request.Acks == 1 && !pending.TryAcknowledgeEarly())
            await WaitForFollowersAsync(context, pending);
        if (context.Request.Acks != -1 || pending.Count == 0)
            return;
        try
        {
            await WaitForCommitAsync(context, pending);
        }
        finally
        {
            if (isAlone)
                context.Connection.ReleaseNextRequest();
        }
    }

    // Separate method, so that the inline path allocates no closure.
    private async Task AppendDelayedAsync(Context context, PendingAppends pending, List<PostponedAppend> appends)
    {
        // There is a second round only for batches that have been undecided in the first.
        for (List<PostponedAppend>? left = appends; left is not null; left = pending.Postponed)
        {
            if (pending.AwaitsSchemas)
                pending.Schemas = await schemas.ReadAsync();
            pending.AwaitsSchemas = false;
            pending.Postponed = null;
            await threads.RunDelayedAsync(
                left,
                append => Append(context, append.Batch, pending, mayBlock: true),
                append => RefuseForMemory(context, append, pending)
            );
        }
    }

    private void RefuseForMemory(Context context, PostponedAppend append, PendingAppends pending)
    {
        (_, ProduceRequest.PartitionProduceData data, ProduceResponse.PartitionProduceResponse answer) = append.Batch;
        answer.ErrorCode = (short)ErrorCode.MessageTooLarge;
        answer.ErrorMessage =
            $"the decompressed records need more than the {append.Partition!.Memory.DecompressedBytesMax} bytes that the memory of this node allows";
        Report(context, append.Batch);
        data.Records = RecordBytes.Null;
        pending.HasFailure = true;
    }

    // Instead of appending to the partitions, adds them to a list if there is one.
    private void AppendAll(Context context, PendingAppends pending, List<PostponedAppend>? postponed = null)
    {
        foreach (ProduceRequest.TopicProduceData topic in context.Request.TopicData)
        {
            // As in Kafka, the response omits topics without partitions.
            if (topic.PartitionData.Count == 0)
                continue;
            ProduceResponse.TopicProduceResponse answer = context.Response.Responses.Add();
            answer.Name = topic.Name;
            answer.TopicId = topic.TopicId;
            foreach (ProduceRequest.PartitionProduceData data in topic.PartitionData)
            {
                ProduceResponse.PartitionProduceResponse partition = answer.PartitionResponses.Add();
                partition.Index = data.Index;
                partition.BaseOffset = -1;
                var batch = new Batch(topic, data, partition);
                if (postponed is null)
                    Append(context, batch, pending);
                else
                    postponed.Add(Postpone(context, batch));
            }
        }
    }

    private void Append(Context context, in Batch batch, PendingAppends pending, bool mayBlock = false)
    {
        bool isDone = false;
        try
        {
            // Batches behind a postponed one are postponed too, since they may be for the same partition.
            isDone = (mayBlock || pending.Postponed is null) && TryAppendRecords(context, batch, pending, mayBlock);
        }
        catch (DecompressionLimitException) when (!mayBlock)
        {
            // The batch is too large to be decompressed on the socket thread.
        }

        if (!isDone)
        {
            (pending.Postponed ??= []).Add(Postpone(context, batch));
            return;
        }

        // The records are slices of the request's frame, which the connection reuses. The request object is kept for reuse and must not
        // refer to them.
        batch.Data.Records = RecordBytes.Null;
        pending.HasFailure |= batch.Answer.ErrorCode != (short)ErrorCode.None;
    }

    // Returns false if the append has to wait for the disk and may not, or for the latest schemas.
    private bool TryAppendRecords(Context context, in Batch batch, PendingAppends pending, bool mayBlock)
    {
        ProduceRequest.PartitionProduceData data = batch.Data;
        ErrorCode error = Check(context, batch, pending.Verified, out IPartition? hosted);
        if (error != ErrorCode.None)
        {
            Refuse(context, batch, error, hosted, pending.Verified);
            return true;
        }

        SchemaValidation? validation = hosted!.Config.Schemas;
        if (!mayBlock && (validation is { IsSlow: true } || hosted.Writer.IsAppendSlow(data.Records.Memory.Span)))
            return false;
        if (validation is not null && pending.AwaitsSchemas)
            return false;
        // Before the append, which may compress the batch with the codec of the topic.
        CompressionType codec = UnvalidatedBatch.CodecOf(data.Records.Memory.Span);
        AppendResult result = hosted.Writer.Append(
            MemoryMarshal.AsMemory(data.Records.Memory),
            AppendOrigin.Client,
            context.Version,
            pending.Verified?.GuardOf(hosted.Name),
            check: validation is null ? null : schemas.CheckOf(hosted.Name.Topic, validation, pending.Schemas)
        );
        if (result.IsUndecided && pending.Schemas is null)
        {
            pending.AwaitsSchemas = true;
            return false;
        }

        Answer(context, batch, pending, hosted, result, codec);
        return true;
    }

    private void Answer(
        Context context,
        in Batch batch,
        PendingAppends pending,
        IPartition hosted,
        in AppendResult result,
        CompressionType codec
    )
    {
        (_, ProduceRequest.PartitionProduceData data, ProduceResponse.PartitionProduceResponse answer) = batch;
        answer.ErrorCode = (short)result.Error;
        answer.BaseOffset = result.BaseOffset;
        answer.LogAppendTimeMs = result.LogAppendTimeMs;
        answer.LogStartOffset = HasLogStart(result.Error, data.Records.Memory.Span) ? result.LogStartOffset : -1;
        if (result.Error == ErrorCode.None)
        {
            pending.Add(new Appended(hosted, answer, result.LastOffset + 1, result.LeaderEpoch));
            if (!result.IsDuplicate && context.Connection.Usage is { } usage)
                StoredBatch.Count(usage, hosted, result, data.Records.Length, codec, context.Request.Acks);
            return;
        }

        AddErrorDetails(answer, result);
        if (result.Error == ErrorCode.NotLeaderOrFollower)
            AddLeader(context, batch);
        if (result.IsUndecided)
            answer.ErrorMessage = $"the records cannot be checked against their schemas: {pending.Schemas?.Value}";
        Report(context, batch, result.IsUndecided ? answer.ErrorMessage : result.Reason);
    }

    private void Refuse(Context context, in Batch batch, ErrorCode error, IPartition? hosted, VerifiedPartitions? verified)
    {
        (_, ProduceRequest.PartitionProduceData data, ProduceResponse.PartitionProduceResponse answer) = batch;
        answer.ErrorCode = (short)error;
        if (error == ErrorCode.NotLeaderOrFollower)
            AddLeader(context, batch);
        // This error makes producers send the batch again while the coordinator changes.
        bool isUnconfirmed = error == ErrorCode.NotEnoughReplicas && verified?.ErrorOf(hosted!.Name) == error;
        answer.ErrorMessage = error switch
        {
            ErrorCode.InvalidRecord when data.Records.IsNull => "the request has no records for this partition",
            ErrorCode.InvalidRecord or ErrorCode.PolicyViolation => partitions.Explain(hosted!, error),
            ErrorCode.InvalidTxnState => "the partition was not added to the transaction",
            _ when isUnconfirmed => "the transaction coordinator did not confirm that the partition is part of the transaction",
            _ => null,
        };
        if (!isUnconfirmed)
            Report(context, batch);
    }

    private void Report(Context context, in Batch batch, string? reasonOfLog = null)
    {
        (ProduceRequest.TopicProduceData topic, ProduceRequest.PartitionProduceData data, var answer) = batch;
        var error = (ErrorCode)answer.ErrorCode;
        if (outcomes is null || RefusedBatch.IsRoutine(error))
            return;
        Find(context.Version, topic, data.Index, out string? name, out IPartition? hosted);
        string? reason = answer.RecordErrors.Count > 0 ? answer.RecordErrors[0].BatchIndexErrorMessage : answer.ErrorMessage;
        if (error == ErrorCode.KafkaStorageError)
            reason = reasonOfLog;
        outcomes.Refused(
            context,
            data.Index,
            RefusedBatch.Of(name ?? topic.TopicId.ToString(), hosted, data.Records.Memory.Span, error, reason)
        );
    }

    // As in Kafka, the response has the log start offset if the log refused the records, but not if the request or the framing of the batch
    // is invalid.
    private static bool HasLogStart(ErrorCode error, ReadOnlySpan<byte> batch) =>
        error switch
        {
            ErrorCode.CorruptMessage
            or ErrorCode.MessageTooLarge
            or ErrorCode.UnsupportedCompressionType
            or ErrorCode.NotLeaderOrFollower
            or ErrorCode.KafkaStorageError => false,
            ErrorCode.InvalidRecord => UnvalidatedBatch.IsOneBatch(batch),
            _ => true,
        };

    private ErrorCode Check(Context context, in Batch batch, VerifiedPartitions? verified, out IPartition? hosted)
    {
        ProduceRequest.PartitionProduceData data = batch.Data;
        ErrorCode error = Find(context.Version, batch.Topic, data.Index, out string? name, out hosted);
        if (name is not null && context.Check(ResourceType.Topic, name) is not ErrorCode.None and var refusal)
            return refusal;
        if (context.Request.Acks is < -1 or > 1)
            return ErrorCode.InvalidRequiredAcks;
        // Checked before the result of the search, so that a client gets the same error whether the internal topic exists or not.
        if (name is not null && TopicNames.IsInternal(name) && context.ClientId != AdminClientId)
            return ErrorCode.InvalidTopicException;
        if (error != ErrorCode.None)
            return error;
        if (data.Records.IsNull)
            return ErrorCode.InvalidRecord;
        if (hosted!.Check(ReplicaUse.Admit, data.Records.Memory.Span, context.Request.TransactionalId) is { IsRefused: true } verdict)
            return verdict.Error;
        if (UnvalidatedBatch.IsTransactional(data.Records.Memory.Span))
        {
            if (context.Request.TransactionalId is not { } transactionalId)
                return ErrorCode.TransactionalIdAuthorizationFailed;
            if (context.Check(ResourceType.TransactionalId, transactionalId) is not ErrorCode.None and var forbidden)
                return forbidden;
            if ((verified?.ErrorOf(hosted!.Name) ?? ErrorCode.InvalidProducerIdMapping) is not ErrorCode.None and var unverified)
                return unverified;
        }

        bool hasEnoughReplicas = context.Request.Acks != -1 || hosted!.Replicas.HasEnoughInSync();
        return hasEnoughReplicas ? ErrorCode.None : ErrorCode.NotEnoughReplicas;
    }

    private PostponedAppend Postpone(Context context, in Batch batch)
    {
        Find(context.Version, batch.Topic, batch.Data.Index, out _, out IPartition? hosted);
        return new PostponedAppend(hosted, batch);
    }

    // An id without a topic has no name, and is answered as such to everybody.
    private ErrorCode Find(short version, ProduceRequest.TopicProduceData topic, int partition, out string? name, out IPartition? hosted)
    {
        bool byId = version >= FirstVersionWithTopicIds;
        ErrorCode error = byId ? partitions.Find(topic.TopicId, partition, out hosted) : partitions.Find(topic.Name, partition, out hosted);
        name =
            !byId ? topic.Name
            : hosted is null ? partitions.NameOf(topic.TopicId)
            : hosted.Name.Topic;
        return error;
    }

    private static void AddErrorDetails(ProduceResponse.PartitionProduceResponse answer, in AppendResult result)
    {
        answer.ErrorMessage = result.ErrorMessage;
        foreach (RecordError record in result.RecordErrors)
        {
            ProduceResponse.BatchIndexAndErrorMessage entry = answer.RecordErrors.Add();
            entry.BatchIndex = record.BatchIndex;
            entry.BatchIndexErrorMessage = record.Message;
        }
    }

    private void AddLeader(Context context, in Batch batch) =>
        AddLeader(
            context,
            batch.Answer,
            context.Version >= FirstVersionWithTopicIds
                ? partitions.LeaderOf(batch.Topic.TopicId, batch.Data.Index)
                : partitions.LeaderOf(batch.Topic.Name, batch.Data.Index)
        );

    private void AddLeader(Context context, ProduceResponse.PartitionProduceResponse answer, (BrokerId Leader, LeaderEpoch Epoch) known)
    {
        if (context.Version < FirstVersionWithLeader)
            return;
        (BrokerId leader, LeaderEpoch epoch) = known;
        answer.CurrentLeader.LeaderId = leader;
        answer.CurrentLeader.LeaderEpoch = epoch;
        foreach (ProduceResponse.NodeEndpoint added in context.Response.NodeEndpoints)
        {
            if (added.NodeId == leader)
                return;
        }

        if (metadata.Reach(leader, context.Connection.Listener.Name) is not { } endpoint)
            return;
        ProduceResponse.NodeEndpoint node = context.Response.NodeEndpoints.Add();
        node.NodeId = leader;
        node.Host = endpoint.Host;
        node.Port = endpoint.Port;
        node.Rack = metadata.Image.Cluster.Broker(leader)?.Rack;
    }

    // Sequential waits take no longer than the slowest partition. The log has already requested the flushes; see LogEvents for how they
    // complete the wait.
    [AsyncMethodBuilder(typeof(LoopTaskBuilder))]
    private async ValueTask WaitForCommitAsync(Context context, PendingAppends pending)
    {
        var timeout = TimeSpan.FromMilliseconds(Math.Max(0, context.Request.TimeoutMs));
        long deadline = purgatory.DeadlineAfter(timeout);
        long? diskDeadline = null;
        for (int i = 0; i < pending.Count; i++)
        {
            (IPartition partition, _, long end, LeaderEpoch epoch) = pending[i];
            ErrorCode error = await partition.WaitForCommitAsync(end, epoch, purgatory, deadline, CancellationToken.None, mustLead: true);
            // The timeout bounds the wait for followers. Here only the flush of this node is missing.
            if (error == ErrorCode.RequestTimedOut && timeout < Limits.OwnFlushWait && partition.HighWatermarkAfterFlush >= end)
            {
                diskDeadline ??= purgatory.DeadlineAfter(Limits.OwnFlushWait - timeout);
                error = await partition.WaitForCommitAsync(end, epoch, purgatory, diskDeadline.Value, CancellationToken.None);
            }

            // The records are committed, but the ISR has shrunk below min.insync.replicas since the append.
            if (error == ErrorCode.None && !partition.Replicas.HasEnoughAfterAppend)
                error = ErrorCode.NotEnoughReplicasAfterAppend;
            Conclude(context, pending[i], error);
        }
    }

    // A leader that is about to be replaced acknowledges only what its successor has (docs/design/replication.md#hand-over).
    private async Task WaitForFollowersAsync(Context context, PendingAppends pending)
    {
        long deadline = purgatory.DeadlineAfter(TimeSpan.FromMilliseconds(Math.Max(0, context.Request.TimeoutMs)));
        for (int i = 0; i < pending.Count; i++)
        {
            Appended append = pending[i];
            Conclude(context, append, await append.Partition.WaitForFollowersAsync(append.End, append.Epoch, purgatory, deadline));
        }
    }

    private void Conclude(Context context, Appended append, ErrorCode error)
    {
        if (error == ErrorCode.None)
            return;
        (IPartition partition, ProduceResponse.PartitionProduceResponse answer, _, _) = append;
        answer.ErrorCode = (short)error;
        answer.BaseOffset = -1;
        answer.LogStartOffset = -1;
        answer.LogAppendTimeMs = -1;
        if (error == ErrorCode.NotLeaderOrFollower)
            AddLeader(context, answer, partitions.LeaderOf(partition.Name.Topic, answer.Index));
    }

    /// <summary>Represents the records for one partition, and their part of the response.</summary>
    private readonly record struct Batch(
        ProduceRequest.TopicProduceData Topic,
        ProduceRequest.PartitionProduceData Data,
        ProduceResponse.PartitionProduceResponse Answer
    );

    private readonly record struct PostponedAppend(IPartition? Partition, Batch Batch) : IDelayedAppend
    {
        public int Bytes => Batch.Data.Records.Length;

        public int CompressedBytes => UnvalidatedBatch.IsCompressed(Batch.Data.Records.Memory.Span) ? Batch.Data.Records.Length : 0;
    }

    private readonly record struct Appended(
        IPartition Partition,
        ProduceResponse.PartitionProduceResponse Answer,
        long End,
        LeaderEpoch Epoch
    );

    /// <summary>
    /// Represents the successful appends of a request, which must be committed before an acks=all response. Reused with the request
    /// context.
    /// </summary>
    private sealed class PendingAppends
    {
        private readonly List<Appended> appends = [];

        public bool HasFailure { get; set; }

        /// <summary>Gets or sets the verified partitions of a transaction; null without one.</summary>
        public VerifiedPartitions? Verified { get; set; }

        /// <summary>Gets or sets the appends that wait for the disk, as the first ones of logs do, or for memory; null if none do.</summary>
        public List<PostponedAppend>? Postponed { get; set; }

        /// <summary>Gets or sets whether a postponed append needs the latest schemas.</summary>
        public bool AwaitsSchemas { get; set; }

        /// <summary>Gets or sets the schemas that were read for this request; null if it has not needed the latest ones.</summary>
        public SchemaReading? Schemas { get; set; }

        /// <summary>
        /// Gets whether one of the partitions has a replica on an Apache Kafka broker (<see cref="PartitionReplicas.HasKafkaReplica"/>).
        /// </summary>
        public bool HasKafkaReplica { get; private set; }

        public int Count => appends.Count;

        public Appended this[int index] => appends[index];

        public void Add(in Appended append)
        {
            appends.Add(append);
            HasKafkaReplica |= append.Partition.Replicas.HasKafkaReplica;
        }

        public bool TryAcknowledgeEarly() =>
            appends.TrueForAll(static each => each.Partition.Succession.AcknowledgeEarly(each.End, each.Epoch) == ErrorCode.None);

        public void Clear()
        {
            appends.Clear();
            HasFailure = HasKafkaReplica = false;
            Postponed = null;
            Verified = null;
            AwaitsSchemas = false;
            Schemas = null;
        }
    }
}
